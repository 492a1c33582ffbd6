# SPDX-License-Identifier: Apache-2.0
# Takes a backup every night and keeps the last seven. An incomplete or damaged backup never replaces an older one.
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: curlew-backup
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 10Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: curlew-backup
spec:
  schedule: "0 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      template:
        spec:
          restartPolicy: Never # a retry runs in a new pod, which downloads the backup again
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 2180
            runAsGroup: 2180
            fsGroup: 2180
            seccompProfile: {type: RuntimeDefault}
          containers:
            - name: backup
              image: curlew
              imagePullPolicy: IfNotPresent
              command: [sh, -c, "curlew backup /backup/curlew-$(date +%u)"]
              env:
                - {name: CURLEW_URL, value: "http://curlew:2181"}
                - {name: CURLEW_TOKEN_FILE, value: /run/secrets/root/token}
                # with TLS: - {name: CURLEW_AUTHORITY, value: /run/secrets/root/key}
              resources: # enough for a backup of any size
                requests: {cpu: 100m, memory: 128Mi}
                limits: {memory: 128Mi}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: backup, mountPath: /backup}
                - {name: root, mountPath: /run/secrets/root}
          volumes:
            - name: backup
              persistentVolumeClaim: {claimName: curlew-backup}
            - name: root
              secret: {secretName: curlew-root, defaultMode: 0440}
