# SPDX-License-Identifier: Apache-2.0
# Edits the manifests so that the secret curlew-key gives TLS and the root token: see docs/kubernetes.md.
s,secretName: curlew-nodes,secretName: curlew-key,
s,secretName: curlew-root,secretName: curlew-key,
s,/run/secrets/nodes/secret,/run/secrets/nodes/key,
s,/run/secrets/root/token,/run/secrets/root/key,
s,CURLEW_PEER_SECRET,CURLEW_CLUSTER_KEY,
s,http://curlew:2181,https://curlew:2181,
s,# with TLS: ,,
