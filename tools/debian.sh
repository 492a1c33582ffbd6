#!/usr/bin/env bash
# Runs a program in another Debian system, on a copy of the tracked files of this checkout. `./dev`
# calls it as root. The system and the copy stay in build-debian/SUITE for the next run.
# Usage: tools/debian.sh SUITE COMMIT PROGRAM [ARGUMENT]...
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

suite=$1
root=$PWD/build-debian/$suite
copy=/curlew

# The packages after git are for the job `unstable`. `./dev` installs the others itself.
make_system() {
    echo "./dev: creating a Debian system in $root; with its packages it takes up to 4 GB"
    rm -rf "$root" "$root.new"
    timeout 1800 mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io \
        --include=git,e2fsprogs,gnutls-bin,iproute2,nftables,nodejs "$suite" "$root.new" </dev/null
    printf '#!/bin/sh\nexit 101\n' >"$root.new/usr/sbin/policy-rc.d" # keeps packages from starting services
    chmod +x "$root.new/usr/sbin/policy-rc.d"
    git init -q "$root.new$copy"
    mv "$root.new" "$root"
    touch "$root.made"
}

# Unstable gets new packages every day.
is_current() { [ -d "$root" ] && { [ "$suite" != unstable ] || [ -n "$(find "$root.made" -mtime 0 2>/dev/null)" ]; }; }

# Fetches the history too, because the upgrade tests build the previous release from it. Unchanged files keep their timestamps, so
# make does not rebuild them.
update_copy() {
    git -C "$root$copy" fetch -q --update-shallow "$PWD" "$1"
    git -C "$root$copy" checkout -q --force --detach FETCH_HEAD
    cp -L /etc/hosts /etc/resolv.conf "$root/etc"
}

# Runs in new mount and process namespaces, so that mounts and processes end with the program. Uses pivot_root, because
# the tests could not create user namespaces after chroot.
enter() {
    mount --bind "$1" "$1"
    cd "$1"
    mount -t proc proc proc
    mount --rbind /dev dev
    mount --rbind /sys sys
    pivot_root . mnt
    umount --lazy /mnt
    cd "$2"
    "${@:3}"
    exit # prevents an exec of the program: this shell must stay process 1 to reap orphans
}

mkdir -p build-debian
exec 9>"$root.lock"
flock -n 9 || { echo './dev debian: another run is using the system; wait until it ends' >&2; exit 75; }
is_current || make_system
update_copy "$2"
unset TMPDIR CURLEWD CCACHE_DIR # these name paths outside the system
export HOME=/root LC_ALL=C.UTF-8 PATH=/usr/sbin:/usr/bin
unshare --mount --pid --fork --kill-child bash -ec "$(declare -f enter); enter \"\$@\"" enter "$root" "$copy" "${@:3}" 9>&-
