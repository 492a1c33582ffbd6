# shellcheck shell=bash
# Keeps one backup for each day of the week. Each also has a name with the cluster's id, so that no later cluster
# replaces it.
day=curlew-$(date +%u)
cluster=$(curlew api /v1/cluster | grep -oP '"cluster_id":"\K\w{8}')
curlew backup "$day.$cluster"
ln -f "$day.$cluster" "$day"
