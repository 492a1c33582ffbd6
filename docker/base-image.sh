#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Prints the name of a Debian 12 image on this machine, for BASE in the Dockerfile. Without Docker's own, it makes one
# from Debian's packages, so it needs no registry.
set -euo pipefail

own=curlew-base:bookworm

for name in debian:bookworm-slim $own; do
    if docker image inspect "$name" >/dev/null 2>&1; then echo "$name"; exit; fi
done
archive=$(mktemp)
trap 'rm -f "$archive"' EXIT
# mmdebstrap copies two files of this machine, which do not belong in a published image.
mmdebstrap --quiet --variant=minbase --customize-hook='truncate -s 0 "$1/etc/hostname" "$1/etc/resolv.conf"' \
    bookworm - >"$archive" </dev/null
docker import "$archive" $own >/dev/null
echo $own
