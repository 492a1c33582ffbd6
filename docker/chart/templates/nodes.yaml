# SPDX-License-Identifier: Apache-2.0
{{- $issuers := include "curlew.issuers" . }}
{{- $own := dict
      "CURLEW_DATA_DIR" "/data"
      "CURLEW_LISTEN" "*:2181"
      "CURLEW_PEERS" "curlew-0.curlew-nodes,curlew-1.curlew-nodes,curlew-2.curlew-nodes"
      "CURLEW_PEER_ADDRESS" "$(POD_NAME).curlew-nodes"
      "CURLEW_ALLOWED_HOST" (concat (list "curlew" (include "curlew.host" .)) (.Values.names | default list) | join ",")
      "CURLEW_CREATE_CLUSTER" "never"
      "CURLEW_KEEP_QUORUM_FOR" "7d"
      "CURLEW_STOP_WITHIN" "60s" }}
{{- $files := dict "CURLEW_PEER_SECRET" "secret" "CURLEW_ROOT_TOKEN_FILE" "token" "CURLEW_TOKEN_FILE" "token" }}
{{- if .Values.tls }}
{{- $files = dict "CURLEW_CLUSTER_KEY" "key" "CURLEW_ROOT_TOKEN_FILE" "key" "CURLEW_TOKEN_FILE" "key" "CURLEW_AUTHORITY" "key" }}
{{- end }}
{{- if $issuers }}{{ $_ := set $files "CURLEW_JWT_ISSUERS" "issuers.json" }}{{ end }}
{{- range $name, $file := $files }}{{ $_ := set $own $name (print "/run/curlew/" $file) }}{{ end }}
{{- range $name, $_ := .Values.env }}
{{- if hasKey $own $name }}
{{- fail (printf "the chart sets %s itself: remove it from env, and see values.yaml for what you can change" $name) }}
{{- end }}
{{- end }}
{{- if gt (int (max .Values.machines .Values.zones)) (int .Values.replicas) }}
{{- fail "machines and zones must not be above replicas" }}
{{- end }}
# The time is not in the pods' template, so that it can be removed from the values without a rollout.
apiVersion: v1
kind: ConfigMap
metadata:
  name: curlew
  namespace: {{ quote .Release.Namespace }}
data:
  NEW_CLUSTER: {{ .Values.newCluster | default "1970-01-01T00:00:00Z" | mustToDate "2006-01-02T15:04:05Z07:00" | unixEpoch | quote }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: curlew
  namespace: {{ quote .Release.Namespace }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: curlew}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: curlew
  namespace: {{ quote .Release.Namespace }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: curlew-nodes
  podManagementPolicy: Parallel # the first pod becomes ready only when the others run
  # From Kubernetes 1.37 on, a rollout ends all pods together that have been ready for less than this. A node needs no
  # such time, because it waits for its links to the others before it is ready.
  minReadySeconds: 0
  selector:
    matchLabels: {app: curlew}
  template:
    metadata:
      labels: {app: curlew}
      annotations:
        kubectl.kubernetes.io/default-container: curlew
        # The issuers are part of the template, so that a mistake in them stops only the first pod of a rollout.
        curlew/issuers: {{ quote $issuers }}
    spec:
      {{- include "curlew.pod" . | nindent 6 }}
      automountServiceAccountToken: {{ not (empty $issuers) }} # Kubernetes shows its keys only to a service account
      terminationGracePeriodSeconds: 604880 # preStop, CURLEW_KEEP_QUORUM_FOR and CURLEW_STOP_WITHIN
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          minDomains: {{ .Values.machines }}
          nodeTaintsPolicy: Honor # machines that are being drained do not count
          labelSelector:
            matchLabels: {app: curlew}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          {{- if .Values.zones }}
          whenUnsatisfiable: DoNotSchedule
          minDomains: {{ .Values.zones }}
          {{- else }}
          whenUnsatisfiable: ScheduleAnyway # the machines may have no zones
          {{- end }}
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {app: curlew}
      initContainers:
        - name: restore # keeps the node from starting while docker/restore-pods.sh works in its volume
          {{- include "curlew.container" . | nindent 10 }}
          command:
            - sh
            - -c
            - |
              trap 'exit 1' TERM
              [ ! -e /run/restore/unfinished ] || echo 'the node waits for a restore; if none runs, repeat docker/restore-pods.sh'
              while [ -e /run/restore/unfinished ]; do sleep 1; done
          # The request equals the limit, because a machine that is short of memory first evicts the pods that use more
          # than they request.
          resources: &resources
            requests: {cpu: {{ quote .Values.cpu }}, memory: {{ .Values.memory }}}
            limits: {memory: {{ .Values.memory }}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: restore, mountPath: /run/restore}
      containers:
        - name: curlew
          {{- include "curlew.container" . | nindent 10 }}
          command: [bash, -euc, {{ .Files.Get "scripts/node.sh" | quote }}]
          ports:
            - {name: client, containerPort: 2181}
            - {name: nodes, containerPort: 2190}
          envFrom:
            - configMapRef: {name: curlew}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            {{- range $name, $value := merge $own (.Values.env | default dict) }}
            - {name: {{ quote $name }}, value: {{ quote $value }}}
            {{- end }}
          livenessProbe:
            httpGet: {path: /livez, port: client}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30 # a node that hangs keeps no quorum
          readinessProbe:
            httpGet: {path: /readyz, port: client}
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            preStop: # let the Service stop sending clients here first
              exec: {command: [sleep, "3"]}
          resources: *resources
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: settings, mountPath: /run/curlew}
      volumes:
        - name: restore
          configMap: {name: curlew-restore, optional: true}
        - name: settings
          projected:
            defaultMode: 0440
            sources:
              - downwardAPI:
                  items:
                    - path: issuers.json
                      fieldRef: {fieldPath: "metadata.annotations['curlew/issuers']"}
              {{- $secrets := ternary (list "curlew-key") (list "curlew-nodes" "curlew-root") .Values.tls }}
              {{- range concat (.Values.secrets | default list) $secrets }}
              - secret: {name: {{ quote . }}}
              {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.class }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size }}}
