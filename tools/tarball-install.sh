#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Installs or upgrades Curlew from its tarball for any Linux. It starts and restarts nothing.
#
#     tar -xzf curlew_*_linux_ARCH.tar.gz -C /opt && /opt/curlew/new/install
#     /opt/curlew/current/install --remove
#
# Each build has its own directory in /opt/curlew, and the link `current` selects one. So a program that runs, or starts
# during an upgrade, never gets the libraries of another build. BusyBox has all commands that this script needs.
set -eu
umask 022

name=@NAME@ machine=@MACHINE@
top=/opt/curlew
current=$top/current
unit=/usr/local/lib/systemd/system/curlewd.service
# cron, and sudo on RHEL, do not look in /usr/local/bin.
programs='/usr/local/bin/curlew /usr/local/bin/curlewd /usr/bin/curlew /usr/bin/curlewd'

fail() {
    echo "install: $2" >&2
    exit "$1"
}

has_systemd() { [ -d /run/systemd/system ]; }
is_whole() { (cd "$1" && sha256sum -c SHA256SUMS) >/dev/null 2>&1; }
is_our_link() { case $(readlink "$1") in "$current"/*) ;; *) false ;; esac }

# Prints the man pages and the files for shell completion.
shared_files() { (cd $current && find share -type f); }

# link TARGET PATH: replaces PATH in one step.
link() {
    mkdir -p "${2%/*}" && ln -sfn "$1" "$2.new" && mv -fT "$2.new" "$2"
}

check() {
    [ "$(uname -m)" = $machine ] || fail 65 "this tarball is for $machine, but this machine is $(uname -m): take the other tarball"
    [ "$(cd "$(dirname "$0")" && pwd -P)" = "$(cd $top/new 2>/dev/null && pwd -P)" ] ||
        fail 66 "unpack the tarball with tar -C /opt, and run $top/new/install"
    is_whole $top/new || fail 65 "files in $top/new are missing or damaged: unpack the tarball again"
    for path in $programs; do
        [ ! -e "$path" ] || is_our_link "$path" ||
            fail 73 "$path is from a package or another installation: remove that first, without purging its data"
    done
}

# Keeps the build that was current until now, and those that a process still uses.
delete_old_builds() {
    for old in "$top"/[0-9]*-????????; do
        case ${old##*/} in "$name" | "$1") continue ;; esac
        grep -qsF "/curlew/${old##*/}/" /proc/[0-9]*/maps || rm -rf "$old"
    done
}

install_files() {
    previous=$(readlink $current || true)
    chmod 755 $top
    if is_whole $top/$name; then
        rm -rf $top/new
    else
        rm -rf "${top:?}/$name"
        mv $top/new $top/$name
        chmod -R go=rX $top/$name
    fi
    ! command -v restorecon >/dev/null || restorecon -R $top || true
    find $top/$name ! -type l -exec sync {} +
    link $name $current
    for path in $programs; do
        # Some systems have a /usr that is read-only, except for /usr/local.
        if [ "${path%/*}" != /usr/bin ] || touch -c /usr/bin 2>/dev/null; then link "$current/bin/${path##*/}" "$path"; fi
    done
    for path in $(shared_files); do link "$current/$path" "/usr/local/$path"; done
    # `systemctl disable` would delete a link, and a unit in /etc is the operator's own.
    mkdir -p ${unit%/*}
    cp $current/lib/systemd/system/curlewd.service $unit.new
    mv -f $unit.new $unit
    ! has_systemd || systemctl daemon-reload
    delete_old_builds "$previous"
}

remove() {
    if has_systemd && [ -e $unit ]; then systemctl disable --now --quiet curlewd.service; fi
    for path in $programs $(shared_files | sed 's|^|/usr/local/|'); do
        ! is_our_link "$path" || rm "$path"
    done
    ! grep -qsF $current $unit || rm $unit
    rm -rf $top/[0-9]*-???????? $top/new $current
    rmdir $top 2>/dev/null || true
    ! has_systemd || systemctl daemon-reload
    echo 'Curlew is removed. Its data, settings and keys stay.'
}

case $* in '' | --remove) ;; *) fail 64 'the only option is --remove' ;; esac
[ "$(id -u)" -eq 0 ] || fail 77 'run this as root'
if [ $# -gt 0 ]; then
    remove
    exit
fi
check
install_files
echo "Curlew $name is installed."
if has_systemd && [ "$previous" != $name ] && systemctl is-active --quiet curlewd.service; then
    echo 'curlewd still runs the old version. When the other nodes are ready: systemctl restart curlewd'
fi
