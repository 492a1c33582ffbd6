{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}

{{- /* The name under which other namespaces reach the cluster. It is also the audience of their JWTs. */ -}}
{{- define "curlew.host" -}}
curlew.{{ .Release.Namespace }}.svc
{{- end }}

{{- /* The file for --jwt-issuers, or nothing. */ -}}
{{- define "curlew.issuers" -}}
{{- $issuers := .Values.issuers | default list }}
{{- $rules := list }}
{{- range $account, $_ := .Values.serviceAccounts }}
{{- $subject := print "system:serviceaccount:" (replace "/" ":" $account) }}
{{- $rules = append $rules (dict "user" (replace "/" "." $account) "claims" (dict "sub" $subject)) }}
{{- end }}
{{- if $rules }}
{{- $own := "/var/run/secrets/kubernetes.io/serviceaccount" }}
{{- $issuers = append $issuers (dict "issuer" .Values.kubernetesIssuer "audience" (include "curlew.host" .) "rules" $rules
      "keys" "https://kubernetes.default.svc/openid/v1/jwks" "authority" (print $own "/ca.crt") "token_file" (print $own "/token")) }}
{{- end }}
{{- if $issuers }}{{ toJson $issuers }}{{ end }}
{{- end }}

{{- /* What all pods have. The variables for service links would also begin with CURLEW_. */ -}}
{{- define "curlew.pod" -}}
{{- $security := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{ mergeOverwrite (dict "enableServiceLinks" false "securityContext" $security) (.Values.pod | default dict) | toYaml }}
{{- end }}

{{- /* What all containers have. */ -}}
{{- define "curlew.container" -}}
image: {{ quote .Values.image }}
imagePullPolicy: IfNotPresent
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- /* The start of a container that runs `curlew`. It gets the root token and the authority, but not the cluster key. */ -}}
{{- define "curlew.client" -}}
{{ include "curlew.container" . }}
env:
  - {name: CURLEW_TOKEN_FILE, value: /run/curlew/token}
  {{- if .Values.tls }}
  - {name: CURLEW_URL, value: "https://curlew:2181"}
  - {name: CURLEW_AUTHORITY, value: /run/curlew/authority}
  {{- else }}
  - {name: CURLEW_URL, value: "http://curlew:2181"}
  {{- end }}
{{- end }}

{{- /* The volume of such a container. */ -}}
{{- define "curlew.login" -}}
name: login
secret:
  secretName: {{ ternary "curlew-key" "curlew-root" .Values.tls }}
  defaultMode: 0440
  items:
    - {key: token, path: token}
    {{- if .Values.tls }}
    - {key: authority, path: authority}
    {{- end }}
{{- end }}

{{- /* A pod that runs .script in the volume of the backups. */ -}}
{{- define "curlew.backupPod" -}}
{{ include "curlew.pod" .top }}
restartPolicy: Never
automountServiceAccountToken: false
containers:
  - name: backup
    {{- include "curlew.client" .top | nindent 4 }}
    workingDir: /backup
    command: [bash, -euc, {{ quote .script }}]
    resources: # enough for a backup of any size
      requests: {cpu: 100m, memory: 128Mi}
      limits: {memory: 128Mi}
    volumeMounts:
      - {name: login, mountPath: /run/curlew}
      - {name: backup, mountPath: /backup}
volumes:
  - {{ include "curlew.login" .top | indent 4 | trim }}
  - name: backup
    persistentVolumeClaim: {claimName: curlew-backup}
{{- end }}
