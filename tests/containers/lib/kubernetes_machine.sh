#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs the programs of one container of kubernetes.py: `control`, or `machine NUMBER ZONE`. Their logs go to /shared/logs.
set -euo pipefail
PATH=/programs:$PATH
control=10.0.0.100
config=--kubeconfig=/shared/kubeconfig

run() { "$@" >>"/shared/logs/$HOSTNAME-$1" 2>&1 & }

# The kernel's settings stay read-only, except those of the container's own network.
allow_network_settings() {
    mount --bind /proc/sys/net /proc/sys/net
    mount -o remount,bind,rw /proc/sys/net
}

run_control() {
    openssl ecparam -name prime256v1 -genkey -noout -out /run/accounts.key
    echo 'admin,admin,admin,system:masters' >/run/tokens
    run server --data-dir /run/etcd --unsafe-no-fsync # etcd
    run kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $control --cert-dir /shared/certificates \
        --token-auth-file /run/tokens --authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/16 \
        --service-account-issuer https://kubernetes.default.svc.cluster.local --service-account-key-file /run/accounts.key \
        --service-account-signing-key-file /run/accounts.key --kubelet-preferred-address-types InternalIP
    until kubectl $config get --raw /readyz >/dev/null 2>&1; do sleep 1; done
    run kube-controller-manager $config --leader-elect=false --service-account-private-key-file /run/accounts.key \
        --root-ca-file /shared/certificates/apiserver.crt
    run kube-scheduler $config --leader-elect=false
    printf '%s\n' '.:53 {' 'kubernetes cluster.local {' 'kubeconfig /shared/kubeconfig' 'ttl 30' '}' 'cache 30' '}' >/run/Corefile
    run coredns -conf /run/Corefile
}

# The kubelet would set these for the whole host. It finds files with its values instead, and must not write them.
hide_kernel_settings() {
    local setting file
    for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        file=$(mktemp -p /run)
        echo "${setting#*=}" >"$file"
        [ ! -e "/proc/sys/${setting%=*}" ] || mount --bind -o ro "$file" "/proc/sys/${setting%=*}"
    done
    ln -sf /dev/null /dev/kmsg
}

# With cgroup v2, a group cannot have both processes and groups with limits.
allow_control_groups() {
    findmnt -nl -t cgroup,cgroup2 -o TARGET | xargs -n 1 mount -o remount,bind,rw
    [ -e /sys/fs/cgroup/cgroup.procs ] || return 0
    mkdir /sys/fs/cgroup/init
    xargs -n 1 </sys/fs/cgroup/cgroup.procs >/sys/fs/cgroup/init/cgroup.procs 2>/dev/null || true
    sed -E 's/\w+/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
}

run_containerd() {
    mkdir -p /etc/cni/net.d
    cat >/etc/cni/net.d/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp",
 "ipam": {"type": "host-local", "subnet": "10.244.$1.0/24", "routes": [{"dst": "10.0.0.0/8"}]}}]}
END
    cat >/etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "registry.example/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni.bin_dir = "/usr/lib/cni"
END
    run containerd
    until ctr version >/dev/null 2>&1; do sleep 0.2; done
    ctr -n k8s.io images import /shared/images.tar
}

run_machine() {
    mount --make-rshared /
    allow_network_settings
    hide_kernel_settings
    allow_control_groups
    echo 1 >/proc/sys/net/ipv4/ip_forward
    run_containerd "$1"
    cat >/run/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
protectKernelDefaults: true
oomScoreAdj: 0
failCgroupV1: false
failSwapOn: false
clusterDNS: [$control]
clusterDomain: cluster.local
resolvConf: ""
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 10Mi}
localStorageCapacityIsolation: false
END
    run kubelet $config --config /run/kubelet.yaml --node-ip "10.0.0.$1" --node-labels "topology.kubernetes.io/zone=$2"
    # The size of the table of connections is a setting of the whole host too.
    run kube-proxy $config --proxy-mode nftables --cluster-cidr 10.244.0.0/16 --oom-score-adj 0 --conntrack-max-per-core 0
}

"run_$1" "${@:2}"
wait
