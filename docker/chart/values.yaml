# SPDX-License-Identifier: Apache-2.0
# The settings of the chart. docs/kubernetes.md has the tasks. A namespace holds one cluster.

# Required, with a tag for each release, such as registry.example/curlew:VERSION.
image: ""
# A time, such as 2027-01-10T12:00:00Z. For one hour after it, nodes with empty volumes create a new cluster.
newCluster: ""
# 3, 5 or 7. An even number survives no more failures than the number below it.
replicas: 3
# The least number of machines for the nodes. With fewer, a pod stays Pending. 1 allows a trial on one machine.
machines: 3
# The same for zones. With 0, pods prefer different zones, but do not wait for one.
zones: 0

# true needs the secret curlew-key. false needs the secrets curlew-nodes and curlew-root. The root token is then:
# kubectl get secret curlew-root -o go-template='{{.data.token | base64decode}}'
tls: true
# Further names for the certificates. They always have curlew and curlew.NAMESPACE.svc.
names: []

# Of each node. The memory is its request and its limit, and the processor only its request. 1Gi allows about 7,000
# connections, or 4,800 with TLS. With few connections, it gives full speed for about 50 MB of data.
memory: 1Gi
cpu: 200m
# Of each node, and fixed once installed. Use no network file system.
storage:
  size: 10Gi
  class: ""
backup:
  schedule: "0 3 * * *"
  size: 10Gi
  class: ""

# Options of the nodes, as in {CURLEW_CLUSTER_NAME: prod}.
env: {}
# Further secrets, for options that name a file. The nodes see their keys in /run/curlew/.
secrets: []

# Service accounts that may log in, with their grants, as in {shop/web: [/shop=write]}.
serviceAccounts: {}
# The issuer of their JWTs. The default is that of kubeadm; this shows yours:
# kubectl get --raw /.well-known/openid-configuration
kubernetesIssuer: https://kubernetes.default.svc.cluster.local
# Further issuers of JWTs, as in the file of docs/jwt.md.
issuers: []
# Namespaces that may connect, besides that of the cluster and those of serviceAccounts.
clientNamespaces: []

prometheus:
  # The namespace of Prometheus' pods. It turns on scraping and alerts, which need the secret curlew-prometheus.
  namespace: ""
  # The labels by which your Prometheus selects monitors and rules, as in {release: kube-prometheus-stack}.
  labels: {}

# For all pods: tolerations, nodeSelector, affinity, imagePullSecrets, priorityClassName and securityContext.
pod:
  securityContext: # on OpenShift, set these three to null
    runAsUser: 2180
    runAsGroup: 2180
    fsGroup: 2180
