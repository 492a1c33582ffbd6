# SPDX-License-Identifier: Apache-2.0
# Three nodes in Kubernetes, each with a volume of its own; docs/deployment.md, Kubernetes, says what to type.
#
# All pods have the same settings. CURLEW_PEERS names those that found the cluster and stays as it is, however many replicas
# there are: the others join. Nothing here removes a member when its pod ends, because a pod that ends comes back.
---
# For clients: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: curlew
spec:
  selector: {app: curlew}
  ports:
    - {name: client, port: 2181, targetPort: client}
---
# Gives each pod a name, also before it is ready: blank nodes must find each other to become so.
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
# Machines are drained one after the other.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: curlew
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: curlew}
---
# Clients need a token; `kubectl exec curlew-0 -- curlewd token` prints the first. Who is not to try at all is kept out here: the
# pods of this namespace are let in. Name who else should, such as Prometheus.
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
  replicas: 3
  serviceName: curlew-nodes
  podManagementPolicy: Parallel # the first pod is not ready before the others are there
  selector:
    matchLabels: {app: curlew}
  template:
    metadata:
      labels: {app: curlew}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # their variables begin with CURLEW_ too
      securityContext:
        runAsNonRoot: true
        runAsUser: 2180
        runAsGroup: 2180
        fsGroup: 2180
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints: # on as many machines as there are, without those that are being drained
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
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
            - name: CURLEW_PEERS
              value: curlew-0.curlew-nodes,curlew-1.curlew-nodes,curlew-2.curlew-nodes
            - name: CURLEW_PEER_ADDRESS
              value: $(POD_NAME).curlew-nodes
            - name: CURLEW_PEER_SECRET
              value: /run/secrets/nodes/secret
            - name: CURLEW_ROOT_TOKEN_FILE
              value: /run/secrets/root/token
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
            preStop: # clients are sent elsewhere before it ends
              exec: {command: [sleep, "3"]}
          resources:
            requests: {cpu: 200m, memory: 512Mi}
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
          secret: {secretName: curlew-nodes, defaultMode: 0440} # who knows it is let in, so no other pod should
        - name: root
          secret: {secretName: curlew-root, defaultMode: 0440} # of the backup, which may read everything
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi} # see Sizing; a disk, no network file system
