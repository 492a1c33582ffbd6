# SPDX-License-Identifier: Apache-2.0
# Two images that copy the program `curlew` from the image `curlew`. It needs the two libraries, from Debian 12.
# For other systems, see "Your own image" in docs/compose.md.

FROM debian:bookworm-slim AS app
RUN apt-get update && apt-get install -y --no-install-recommends libcurl3-gnutls libjson-c5 python3 && rm -rf /var/lib/apt/lists/*
COPY --from=curlew /usr/bin/curlew /usr/bin/
WORKDIR /app
COPY --chown=nobody:nogroup server.py job ./
USER nobody
# Each replica joins with its address on the network that it shares with nginx. `hostname -i` would print those of all its networks.
# With `exec`, `docker stop` reaches curlew, which leaves the group first.
CMD set -- $(getent ahostsv4 "$(hostname).$NETWORK") && \
    exec curlew run /app -- curlew join /web "${1:?the container has no address on the network $NETWORK}:8000" -- python3 server.py

FROM debian:bookworm-slim AS nginx
RUN apt-get update && apt-get install -y --no-install-recommends libcurl3-gnutls libjson-c5 nginx && rm -rf /var/lib/apt/lists/*
COPY --from=curlew /usr/bin/curlew /usr/bin/
COPY nginx.conf nginx.sh /etc/nginx/
CMD ["bash", "/etc/nginx/nginx.sh"]
