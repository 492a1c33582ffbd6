# shellcheck shell=bash
# Starts a node. The permission to create a cluster expires, so that it is harmless if it stays in the values.
now=$(date +%s)
if ((now > NEW_CLUSTER - 600 && now < NEW_CLUSTER + 3600)); then # the clocks may differ
    export CURLEW_CREATE_CLUSTER=auto
fi
exec curlewd
