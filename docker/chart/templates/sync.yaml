# SPDX-License-Identifier: Apache-2.0
# Removes the members beyond `replicas`, and creates the users of `serviceAccounts`. It is ready once that is done.
# A hook would not do: it does not run with `helm template`, or after a restore.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: curlew-sync
  namespace: {{ quote .Release.Namespace }}
spec:
  replicas: 1
  strategy: # the old pod ends first; unlike Recreate, this does not wait for a pod on a lost machine
    rollingUpdate: {maxSurge: 0, maxUnavailable: 1}
  selector:
    matchLabels: {app: curlew-sync}
  template:
    metadata:
      labels: {app: curlew-sync}
    spec:
      {{- include "curlew.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      containers:
        - name: sync
          {{- include "curlew.client" . | nindent 10 }}
          command: [bash, -uc, {{ .Files.Get "scripts/sync.sh" | quote }}, sync.sh]
          args: # Kubernetes turns $$ into $
            - {{ quote .Values.replicas }}
            {{- range $account, $grants := .Values.serviceAccounts }}
            - {{ prepend $grants (replace "/" "." $account) | join "\n" | replace "$" "$$" | quote }}
            {{- end }}
          readinessProbe:
            exec: {command: [test, -e, /dev/shm/ready]}
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {memory: 64Mi}
          volumeMounts:
            - {name: login, mountPath: /run/curlew}
      volumes:
        - {{ include "curlew.login" . | indent 10 | trim }}
