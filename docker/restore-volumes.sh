#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs `curlewd restore` for data directories that are mount points, and so cannot be moved aside. The service `restore`
# of compose.yaml and restore-pods.sh run it in a container. It is not part of the image, so that it also
# works with the image of an older release.
#
#   restore-volumes.sh ARGUMENT...   restores with these arguments into /data, and empties the directories in $OTHERS
#   restore-volumes.sh --empty       only empties /data, so that its node joins the restored cluster
#
# "Emptying" moves the files to a new folder in checkpoint-archive/. Status 3 means that nothing has changed.
set -euo pipefail
shopt -s nullglob dotglob

archive=checkpoint-archive # a node refuses to start beside other files, unless their names begin like its own
scratch=/data/$archive/scratch
restored=/data/$archive/restored
marker=/data/restoring # a node refuses to start while this file exists
read -ra others <<<"${OTHERS:-}"
now=$(date -u +%Y-%m-%dT%H%M%S.%3NZ)

refuse() {
    rm -rf $scratch
    rmdir /data/$archive 2>/dev/null || true
    echo "$1; nothing has changed" >&2
    exit 3
}

# A running node locks its directory. These locks last until the shell ends, and keep nodes from starting.
lock_all() {
    local directory descriptor
    for directory in /data "${others[@]}"; do
        exec {descriptor}<"$directory"
        flock -n $descriptor || { echo "a node still runs in $directory" >&2; return 1; }
    done
}

empty() {
    local file files=()
    for file in "$1"/*; do
        case ${file##*/} in
        "$archive" | restoring | lost+found | lock) ;;
        live) rm -rf "$file" ;; # a node rebuilds it
        *) files+=("$file") ;;
        esac
    done
    [ ${#files[@]} != 0 ] || return 0
    mkdir -p "$1/$archive/$now"
    mv -t "$1/$archive/$now" "${files[@]}"
    echo "the old data is in $1/$archive/$now"
}

# Can be repeated after an interruption, because the restored files stay until the marker is gone.
replace_data() {
    local directory
    touch $marker
    sync -f /data
    for directory in "${others[@]}" /data; do
        empty "$directory"
        sync -f "$directory"
    done
    cp -a --reflink=auto -t /data $restored/*
    sync -f /data
    rm $marker
    sync -f /data
    rm -rf $restored
}

if [ "${1:-}" = --empty ]; then
    lock_all || refuse 'stop all nodes first'
    empty /data
    rm -f $marker
    sync -f /data
    exit
fi

if [ -e $marker ] && [ -d $restored ]; then
    lock_all || refuse 'stop all nodes first'
    replace_data
    echo 'finished the restore that was interrupted; to restore other data, repeat the command'
    exit
fi

# In a subshell, because `curlewd restore` locks the directories that it reads.
(lock_all) || refuse 'stop all nodes first'
rm -rf $scratch $restored
mkdir -p $scratch
TMPDIR=$scratch curlewd restore "$@" --data-dir $scratch/data | sed "s,$scratch/data,/data," || refuse 'the restore was refused'
lock_all || refuse 'stop all nodes first'
rm -rf $scratch/data/live $scratch/data/lock
# A backup lacks these files, without which the restored node would be open if its settings were lost.
for directory in /data "${others[@]}"; do
    for mark in needs-tls needs-tokens; do [ ! -e "$directory/$mark" ] || cp "$directory/$mark" $scratch/data; done
done
mv $scratch/data $restored
rm -rf $scratch
replace_data
