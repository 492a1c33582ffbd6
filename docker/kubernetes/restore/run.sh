#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Restores the StatefulSet `curlew` in the namespace of kubectl's context: see docs/kubernetes.md.
# It stops all pods, restores into one claim, empties the others, and starts the pods. The old data stays in the claims.
set -euo pipefail

here=$(dirname "$0")
job=job/curlew-restore
patience_s=300
damaged=65 # the status of `curlewd check`
refused=3 # the status of restore-volumes.sh if nothing has changed

usage() {
    cat >&2 <<USAGE
usage: $0 FILE [OPTION]...                     restore a backup on this machine
       $0 --nightly DAY [OPTION]...            restore the nightly backup of a day, from 1 (Monday) to 7
       $0 --from POD --lost LIST [OPTION]...   restore from the volume of curlew-0, curlew-1 or curlew-2
The options are those of 'curlewd restore'.
USAGE
    exit 64
}

fail() { echo "$0: $1" >&2; exit 1; }

await() {
    local deadline=$((SECONDS + patience_s))
    until "$@"; do
        [ $SECONDS -lt $deadline ] || return 1
        sleep 1
    done
}

job_runs() { kubectl exec $job -- true >/dev/null 2>&1; }
pods_are_gone() { pods=$(kubectl get pods -l app=curlew -o "jsonpath={.items[$1].metadata.name}") && [ -z "$pods" ]; }
delete_job() { kubectl delete $job --cascade=foreground --ignore-not-found >/dev/null; }
scale() { kubectl scale statefulset/curlew --replicas="$1"; }
restore_volume() { kubectl exec -i $job -- bash -c "$script" restore-volumes.sh "$@"; }

# Waits until no pod of a node matches the JSONPath filter.
await_end_of_pods() {
    local pods
    await pods_are_gone "$1" ||
        fail "some pods do not end: ${pods:-kubectl cannot list them}. If their machine is off for good, run 'kubectl delete pod NAME --force' for each, and repeat the command"
}

# Starts the Job with the volume $1. If its pod does not run, prints Kubernetes' reasons, and fails with the message $2.
start_job() {
    delete_job
    sed "s,image: curlew\$,image: $image,; s,persistentVolumeClaim: .*,$1," "$here/job.yaml" | kubectl create -f - >/dev/null
    await job_runs || {
        kubectl get events --field-selector type=Warning | grep /curlew-restore >&2 || true
        fail "$2"
    }
}

mount_claim() {
    start_job "persistentVolumeClaim: {claimName: $1}" \
        "no pod could mount $1: see 'kubectl get events'. If the volume is lost, delete the claim, and repeat the command"
}

# Needs no claim, so it works while the nodes run, and a failure is not the fault of a volume.
try_job() {
    local advice="If a quota or the machines have no room for its pod, make room"
    [ "$replicas" = 0 ] || advice+=", or stop the cluster with 'kubectl scale statefulset/curlew --replicas=0'"
    start_job 'emptyDir: {}' "the Job of $here/job.yaml cannot run; nothing has changed. $advice. Then repeat the command"
}

clean_up() {
    local status=$?
    rm -f "$fetched"
    delete_job
    [ $stopped = no ] || echo "$0: the pods stay stopped, because the restore is not complete: repeat the command" >&2
    exit $status
}

backup=/dev/null source=- day='' target='' stopped=no
case ${1:-}:${2:-} in
--nightly:[1-7]) day=$2; shift 2 ;;
--from:curlew-[012]) source=/data target=${2#curlew-}; shift 2 ;;
-* | :*) usage ;;
*) backup=$1; shift; [ -r "$backup" ] || fail "cannot read $backup" ;;
esac

script=$(cat "$here/../../restore-volumes.sh")
image=$(kubectl get statefulset/curlew -o 'jsonpath={.spec.template.spec.containers[0].image}')
replicas=$(kubectl get statefulset/curlew -o 'jsonpath={.spec.replicas}')
# The pods of a lost machine stay Terminating. Find them while the other pods still run.
await_end_of_pods '?(@.metadata.deletionTimestamp)'
ordinals=$(kubectl get pvc --no-headers | sed -n '/ Terminating /d; s/^data-curlew-\([0-9][0-9]*\) .*/\1/p')
# The restored node must be in CURLEW_PEERS, where the others look for it.
target=$(grep -x -m 1 "${target:-[012]}" <<<"$ordinals") ||
    fail "there is no claim data-curlew-${target:-0}; its pod creates an empty one, which is enough for a backup"

fetched=$(mktemp)
trap clean_up EXIT
[ "$replicas" != 0 ] || stopped=yes # an earlier run may have changed the claims
try_job
if [ -n "$day" ]; then
    mount_claim curlew-backup
    kubectl exec $job -- curlewd check "/data/curlew-$day"
    kubectl exec $job -- cat "/data/curlew-$day" >"$fetched"
    backup=$fetched
fi
# A pod that runs can check the backup, so that a damaged one costs no outage.
if [ $source = - ]; then
    kubectl exec -i curlew-0 -- env TMPDIR=/data/live curlewd check - <"$backup" || [ $? != $damaged ] ||
        fail 'the backup is damaged; nothing has changed'
fi

scale 0
stopped=yes
await_end_of_pods '*'
kubectl set env statefulset/curlew CURLEW_CREATE_CLUSTER=never

mount_claim "data-curlew-$target"
restore_volume $source --id $((target + 1)) "$@" <"$backup" || {
    # After any other failure, the claim may be restored already, and its node would yield to the old ones.
    [ $? = $refused ] || exit 1
    [ "$replicas" != 0 ] || exit $refused # an earlier run may have changed the claims
    delete_job
    scale "$replicas"
    stopped=no
    exit $refused
}
for ordinal in $ordinals; do
    [ "$ordinal" != "$target" ] || continue
    mount_claim "data-curlew-$ordinal"
    restore_volume --empty </dev/null
done
delete_job
scale $((replicas > 0 ? replicas : 3))
stopped=no
