# SPDX-License-Identifier: Apache-2.0
# Three nodes in Kubernetes, each with its own volume. For the commands, see docs/kubernetes.md.
#
# All pods have the same settings. CURLEW_PEERS lists the initial members. Do not change it when you add replicas:
# further pods join the cluster. A member is not removed when its pod terminates, because the pod comes back.
---
# Sends clients to any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: curlew
spec:
  selector: {app: curlew}
  ports:
    - {name: client, port: 2181, targetPort: client}
---
# Gives each pod a DNS name even before it is ready, because new nodes must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: curlew-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: curlew}
  ports:
    - {name: nodes, port: 2190, targetPort: nodes}
---
# Allows draining only one pod at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: curlew
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: curlew}
---
# Only pods of this namespace may connect to the client port. Add other clients here, such as Prometheus. Clients also
# need a token; the first one is in a secret, as docs/kubernetes.md shows.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: curlew
spec:
  podSelector:
    matchLabels: {app: curlew}
  ingress:
    - ports: [{port: client}]
      from: [{podSelector: {}}]
    - ports: [{port: nodes}]
      from: [{podSelector: {matchLabels: {app: curlew}}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: curlew
spec:
  replicas: 3 # change it here: after `kubectl scale` alone, the next `apply` stops the added pods together
  serviceName: curlew-nodes
  podManagementPolicy: Parallel # the first pod becomes ready only when the others run
  # A new pod has a new address, and DNS caches can keep the old one for 30 s. Two pods that have both moved within that
  # time may not find each other.
  minReadySeconds: 35
  selector:
    matchLabels: {app: curlew}
  template:
    metadata:
      labels: {app: curlew}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # the variables for service links would also begin with CURLEW_
      securityContext:
        runAsNonRoot: true
        runAsUser: 2180
        runAsGroup: 2180
        fsGroup: 2180
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints: # spread the pods over all machines, except those being drained
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          # With three machines or more, enable the next line, so that a drain cannot put two of three pods on one.
          # minDomains: 3
          labelSelector:
            matchLabels: {app: curlew}
      containers:
        - name: curlew
          image: curlew
          imagePullPolicy: IfNotPresent
          ports:
            - {name: client, containerPort: 2181}
            - {name: nodes, containerPort: 2190}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: CURLEW_LISTEN
              value: "*:2181" # IPv4 and IPv6
            - name: CURLEW_PEERS
              value: curlew-0.curlew-nodes,curlew-1.curlew-nodes,curlew-2.curlew-nodes
            - name: CURLEW_PEER_ADDRESS
              value: $(POD_NAME).curlew-nodes
            - name: CURLEW_PEER_SECRET
              value: /run/secrets/nodes/secret
            - name: CURLEW_ROOT_TOKEN_FILE
              value: /run/secrets/root/token
            - name: CURLEW_TOKEN_FILE # for `curlew` in the pod
              value: /run/secrets/root/token
            # with TLS: - {name: CURLEW_AUTHORITY, value: /run/secrets/root/key}
          livenessProbe:
            httpGet: {path: /livez, port: client}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: client}
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            preStop: # let the Service stop sending clients here first
              exec: {command: [sleep, "3"]}
          # A node sizes itself by its memory limit: see "Sizing" in docs/operations.md. Keep the request equal to the
          # limit, because a machine that is short of memory first evicts the pods that use more than they request.
          resources:
            requests: {cpu: 200m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: secret, mountPath: /run/secrets/nodes}
            - {name: root, mountPath: /run/secrets/root}
      volumes:
        - name: secret
          secret: {secretName: curlew-nodes, defaultMode: 0440} # any node with this secret can join: keep it private
        - name: root
          secret: {secretName: curlew-root, defaultMode: 0440} # the root token, which the backup job uses
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi} # see "Sizing" in docs/operations.md; no network file system
