# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: curlew-backup
  namespace: {{ quote .Release.Namespace }}
  annotations: # an uninstall keeps the backups
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.backup.class }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: {storage: {{ .Values.backup.size }}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: curlew-backup
  namespace: {{ quote .Release.Namespace }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  # With Forbid, one job that hangs would block all later ones. A deadline would not end a job on a lost machine.
  concurrencyPolicy: Replace
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        spec:
          {{- include "curlew.backupPod" (dict "top" . "script" (.Files.Get "scripts/backup.sh")) | nindent 10 }}
---
# Most claims get their volume only with their first pod, and Helm and Argo CD wait for that. A Job cannot be changed, so
# its name depends on its pod.
{{- $pod := include "curlew.backupPod" (dict "top" . "script" "test -w .") }}
apiVersion: batch/v1
kind: Job
metadata:
  name: curlew-backup-check-{{ sha256sum $pod | trunc 8 }}
  namespace: {{ quote .Release.Namespace }}
spec:
  template:
    spec:
      {{- $pod | nindent 6 }}
