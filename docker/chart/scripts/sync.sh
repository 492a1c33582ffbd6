# shellcheck shell=bash
# Keeps the members and users as the values say. The arguments are the number of replicas, and then one for each user,
# with a line for its name and for each grant. It runs all the time, because a restore brings back older users.
replicas=$1
users=("${@:2}")

# A member goes only after its pod, because its clients would otherwise have to move all at the same time.
remove_members() {
    local node address status=0
    while read -r node address _; do
        if [[ $address =~ ^(curlew-([0-9]+)\.curlew-nodes) ]] && ((BASH_REMATCH[2] >= replicas)); then
            echo "the value replicas is $replicas, so $node is removed once the pod curlew-${BASH_REMATCH[2]} has ended"
            getent hosts "${BASH_REMATCH[1]}" >/dev/null || curlew members remove --yes "$node"
            status=1
        fi
    done <<<"$members"
    return $status
}

find_missing_members() {
    local ordinal status=0
    for ((ordinal = 0; ordinal < replicas; ordinal++)); do
        [[ $members != *curlew-$ordinal.curlew-nodes* ]] || continue
        echo "curlew-$ordinal has not joined yet. If it was removed earlier, delete the claim data-curlew-$ordinal and the pod"
        status=1
    done
    return $status
}

set_users() {
    local user arguments status=0
    for user in "${users[@]}"; do
        mapfile -t arguments <<<"$user"
        curlew user --yes "${arguments[@]}" >/dev/null || status=1 # the output is a token, which a JWT makes needless
    done
    return $status
}

synchronise() {
    local members status=0
    members=$(curlew members) || return
    remove_members || status=1
    find_missing_members || status=1
    set_users || status=1
    [ $status = 0 ] && echo 'the members and users are as the values say'
}

trap exit TERM
logged=''
while true; do
    if report=$(synchronise 2>&1); then
        touch /dev/shm/ready
        sleep 60 &
    else
        rm -f /dev/shm/ready
        sleep 2 &
    fi
    [ "$report" = "$logged" ] || echo "$report"
    logged=$report
    wait
done
