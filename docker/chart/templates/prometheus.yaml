{{- if .Values.prometheus.namespace }}
# SPDX-License-Identifier: Apache-2.0
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: curlew
  namespace: {{ quote .Release.Namespace }}
  labels: {{ .Values.prometheus.labels | default dict | toJson }}
spec:
  selector:
    matchLabels: {app: curlew}
  podMetricsEndpoints:
    - port: client
      interval: 5s
      filterRunning: false # a pod that waits for a restore is a node that is down
      authorization:
        credentials: {name: curlew-prometheus, key: token}
      {{- if .Values.tls }}
      scheme: https
      tlsConfig:
        serverName: curlew
        ca:
          secret: {name: curlew-key, key: authority}
      {{- end }}
      relabelings: # the labels of docs/monitoring/README.md; the address of a pod changes, but not its name
        - {targetLabel: job, replacement: curlew}
        - {targetLabel: cluster, replacement: {{ quote .Release.Namespace }}}
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: curlew
  namespace: {{ quote .Release.Namespace }}
  labels: {{ .Values.prometheus.labels | default dict | toJson }}
spec:
  {{- .Files.Get "alerts.yaml" | nindent 2 }}
{{- end }}
