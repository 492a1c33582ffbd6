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
          securityContext:
            runAsNonRoot: true
            runAsUser: 2180
            runAsGroup: 2180
            fsGroup: 2180
            seccompProfile: {type: RuntimeDefault}
          initContainers:
            - name: fetch
              image: curlimages/curl
              command: [curl, -sSf, -u, "root:$(ROOT_TOKEN)", -o, /backup/new, "http://curlew:2181/v1/snapshot"]
              env:
                - name: ROOT_TOKEN
                  valueFrom: {secretKeyRef: {name: curlew-root, key: token}}
              securityContext: &harmless
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts: &backup
                - {name: backup, mountPath: /backup}
          containers:
            - name: keep
              image: curlew
              imagePullPolicy: IfNotPresent
              workingDir: /backup
              command: [sh, -c, "curlewd check new && mv new curlew-$(date +%u)"]
              securityContext: *harmless
              volumeMounts: *backup
          volumes:
            - name: backup
              persistentVolumeClaim: {claimName: curlew-backup}
