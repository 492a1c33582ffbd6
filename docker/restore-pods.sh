#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Restores the cluster of the Helm chart, in the namespace of kubectl's context: see docs/kubernetes.md.
# While the ConfigMap curlew-restore exists, a new pod waits in its init container, where this script works in its volume.
# It changes nothing that the chart declares, so a tool that applies the chart again and again does no harm.
set -euo pipefail

timeout_s=300
damaged=65 # the status of `curlewd check`
refused=3  # the status of restore-volumes.sh if nothing has changed
script=$(cat "$(dirname "$0")/restore-volumes.sh")

usage() {
    cat >&2 <<USAGE
usage: $0 FILE [OPTION]...                     restore a backup on this machine
       $0 --nightly DAY [OPTION]...            restore the nightly backup of a day, from 1 (Monday) to 7
       $0 --nightly list                       list the nightly backups, also those of earlier clusters
       $0 --from POD --lost LIST [OPTION]...   restore from the volume of curlew-0, curlew-1 or curlew-2
The options are those of 'curlewd restore'.
USAGE
    exit 64
}

fail() { echo "$0: $1" >&2; exit 1; }

await() {
    local deadline=$((SECONDS + timeout_s))
    until "$@" >/dev/null 2>&1; do
        [ $SECONDS -lt $deadline ] || return 1
        sleep 1
    done
}

warnings_of() { kubectl get events --field-selector type=Warning | grep "/$1" | tail -n 3 >&2 || true; }
in_volume() { kubectl exec -i "curlew-$1" -c restore -- bash -c "$script" restore-volumes.sh "${@:2}"; }

has_started() {
    kubectl get pod "curlew-$1" -o 'jsonpath={.status.initContainerStatuses[0].state}' | grep -E '^\{"(running|terminated)'
}

fetch_nightly() {
    local waits='{"name": "backup", "command": ["sh", "-c", "trap exit TERM; sleep 3600 & wait"]}'
    kubectl delete job curlew-fetch --ignore-not-found --cascade=foreground >/dev/null
    kubectl create job curlew-fetch --from=cronjob/curlew-backup --dry-run=client -o yaml |
        kubectl patch --local -f - -o yaml -p "{\"spec\": {\"template\": {\"spec\": {\"containers\": [$waits]}}}}" |
        kubectl create -f - >/dev/null
    await kubectl exec job/curlew-fetch --pod-running-timeout 1s -- true || { warnings_of curlew-fetch; fail 'no pod can read the backups'; }
    if [ "$1" = list ]; then
        state=finished
        kubectl exec job/curlew-fetch -- find . -maxdepth 1 -name 'curlew-*' ! -name '*.part' -printf '%TF %TR %12s bytes  --nightly %f\n' |
            sed s/curlew-// | sort
        exit
    fi
    kubectl exec job/curlew-fetch -- cat "curlew-$1" >"$backup" || fail "cannot read that backup: see '$0 --nightly list'"
}

# A node that runs can check the backup, so that a damaged one costs no outage. Otherwise only the restore checks it.
check_backup() {
    local printed status=0
    printed=$(kubectl exec -i service/curlew -c curlew -- env TMPDIR=/data/live curlewd check - <"$backup" 2>&1) || status=$?
    case $status in
    0) echo "$printed" ;;
    "$damaged") echo "$printed" >&2 && fail 'that is no whole backup' ;;
    esac
}

# On a lost machine, containers seem to run.
answers() {
    local container
    container=$(kubectl get "$1" --ignore-not-found -o 'jsonpath={.status.initContainerStatuses[?(@.state.running)].name}{.status.containerStatuses[?(@.state.running)].name}')
    [ -z "$container" ] || kubectl exec "$1" -c "$container" -- true
}

# Finds what would keep the restore from finishing, while the old nodes still serve. Every pod needs its machine now,
# because one that waits could otherwise take the place of another, whose volume is there.
check_pods() {
    local claim ordinal
    for claim in $(kubectl get pvc -o name | grep -x 'persistentvolumeclaim/data-curlew-[0-9][0-9]*'); do
        [ "${claim##*-}" -lt "$replicas" ] ||
            fail "$claim has no pod, and its node could serve the old data later. Raise replicas, or delete that claim"
    done
    for ordinal in $ordinals; do
        timeout_s=20 await answers "pod/curlew-$ordinal" ||
            fail "curlew-$ordinal does not answer. If its machine is off for good, run 'kubectl delete pod curlew-$ordinal --force'"
    done
    for ordinal in $ordinals; do
        has_started "$ordinal" >/dev/null || echo "waiting for curlew-$ordinal to get its machine and its volume" >&2
        await has_started "$ordinal" || cannot_start "$ordinal"
    done
}

cannot_start() {
    warnings_of "curlew-$1"
    fail "curlew-$1 does not start. Give it a machine, or repair its volume. Only if that is gone for good, delete its claim and the pod"
}

stop_nodes() {
    local ordinal
    [ $state = unfinished ] || { kubectl create configmap curlew-restore --from-literal=unfinished=yes >/dev/null && state=stopped; }
    kubectl delete pod -l app=curlew --grace-period=30 --timeout=${timeout_s}s ||
        fail "the pods above do not end. If their machine is off for good, run 'kubectl delete pod NAME --force' for each"
    for ordinal in $ordinals; do
        await kubectl exec "curlew-$ordinal" -c restore -- test -e /run/restore/unfinished || cannot_start "$ordinal"
    done
}

start_nodes() {
    kubectl delete configmap curlew-restore >/dev/null
    # After a change of its pod, the kubelet looks at the ConfigMap immediately, and not only within a minute.
    kubectl annotate pod -l app=curlew --overwrite "curlew/restore=$(date +%s)" >/dev/null
}

finish() {
    local status=$?
    [ -z "$day" ] || { rm -f "$backup"; kubectl delete job curlew-fetch --ignore-not-found >/dev/null || true; }
    case $state in
    untouched) echo "$0: nothing has changed" >&2 ;;
    stopped) start_nodes && echo "$0: no data has changed, and the old nodes start again" >&2 ;;
    unfinished) echo "$0: the nodes stay stopped until a restore succeeds: run this script again" >&2 ;;
    esac
    exit $status
}

backup=/dev/null source=- day='' target=0 # the restored node must be in CURLEW_PEERS, where the others look for it
case ${1:-}:${2:-} in
--nightly:[1-7] | --nightly:[1-7].* | --nightly:list) day=$2; shift 2 ;;
--from:curlew-[012]) source=/data target=${2#curlew-}; shift 2 ;;
-* | :*) usage ;;
*) backup=$1; shift; [[ -f $backup && -r $backup ]] || fail "$backup is no file that you can read" ;;
esac

replicas=$(kubectl get statefulset/curlew -o 'jsonpath={.spec.replicas}')
ordinals=$(seq 0 $((replicas - 1)))
[ "$(kubectl get statefulset/curlew -o 'jsonpath={.spec.template.spec.initContainers[0].name}')" = restore ] ||
    fail 'this cluster does not use the chart yet: see CHANGELOG.md'
state=$(kubectl get configmap curlew-restore --ignore-not-found -o name)
if [ -n "$state" ]; then state=unfinished; else state=untouched; fi
trap finish EXIT

[ -z "$day" ] || { backup=$(mktemp) && fetch_nightly "$day"; }
[ $source != - ] || check_backup
check_pods
stop_nodes

before=$state state=unfinished
in_volume "$target" $source --id $((target + 1)) "$@" <"$backup" || {
    [ $? != $refused ] || state=$before
    exit 1
}
for ordinal in $ordinals; do
    [ "$ordinal" = "$target" ] || in_volume "$ordinal" --empty </dev/null
done
start_nodes
state=finished
kubectl wait --for=condition=Ready "pod/curlew-$target" --timeout=${timeout_s}s >/dev/null
echo "curlew-$target serves the restored data, and the other nodes join it: see 'kubectl exec curlew-$target -- curlew status'"
