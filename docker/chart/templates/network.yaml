# SPDX-License-Identifier: Apache-2.0
# Sends clients to any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: curlew
  namespace: {{ quote .Release.Namespace }}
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
  namespace: {{ quote .Release.Namespace }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: curlew}
  ports:
    - {name: nodes, port: 2190, targetPort: nodes}
---
{{- $namespaces := append (.Values.clientNamespaces | default list) .Values.prometheus.namespace }}
{{- range $account, $_ := .Values.serviceAccounts }}
{{- $namespaces = append $namespaces (dir $account) }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: curlew
  namespace: {{ quote .Release.Namespace }}
spec:
  podSelector:
    matchLabels: {app: curlew}
  ingress:
    - ports: [{port: client}]
      from:
        - podSelector: {}
        {{- range $namespaces | compact | uniq }}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}
        {{- end }}
    - ports: [{port: nodes}]
      from:
        - podSelector:
            matchLabels: {app: curlew}
