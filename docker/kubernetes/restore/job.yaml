# SPDX-License-Identifier: Apache-2.0
# A pod that mounts one claim, and waits for the commands of run.sh. That script fills in the claim and the image, and
# deletes the Job afterwards. It is one claim at a time, because volumes in different zones fit into no single pod.
---
apiVersion: batch/v1
kind: Job
metadata:
  name: curlew-restore
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 2180
        runAsGroup: 2180
        fsGroup: 2180
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: restore
          image: curlew
          imagePullPolicy: IfNotPresent
          command: [sleep, "86400"]
          resources: # at most those of a node, so that the pod fits into a quota when the nodes have stopped
            requests: {cpu: 200m, memory: 512Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: CLAIM}
