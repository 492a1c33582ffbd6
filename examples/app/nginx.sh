#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs nginx, and keeps its servers equal to the members of /web. The container ends if nginx or curlew ends.
set -e
trap 'exit 0' TERM INT

rm -f /run/nginx.pid
nginx &
until [ -s /run/nginx.pid ]; do kill -0 $!; sleep 0.1; done # a reload needs this file

# With max_fails=0, nginx does not shun a member that has joined a moment before it listens.
curlew watch --group /web --least 1 --into /etc/nginx/members.conf \
    --filter 'sed -En "s/^[0-9.]+:[0-9]+$/server & max_fails=0;/p" | grep .' -- nginx -s reload &
wait -n
