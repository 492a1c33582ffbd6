# SPDX-License-Identifier: Apache-2.0
# Curlew in a container: docker build -f docker/Dockerfile -t curlew .   (in the root of the tree)
# The image runs a single node or a member of a cluster (see docker/compose.yaml). The build does not need BuildKit.

# BASE can also be Debian 13 or Ubuntu 24.04.
ARG BASE=debian:bookworm-slim

FROM ${BASE} AS packages
RUN apt-get update -qq && \
    DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends \
        gcc make autoconf automake pkg-config python3-yaml libc6-dev libmicrohttpd-dev libjson-c-dev liblmdb-dev \
        libuv1-dev libnghttp2-dev libxxhash-dev zlib1g-dev libgnutls28-dev libcurl4-gnutls-dev \
        libgsasl-dev libkrb5-dev >/dev/null && \
    rm -rf /var/lib/apt/lists/*

FROM packages AS build
LABEL curlew.stage=build
WORKDIR /src
COPY . .
RUN { autoreconf -fi >/dev/null 2>&1 || autoreconf -fi; } && \
    ./configure -q --prefix=/usr --disable-dependency-tracking --with-gsasl --with-gssapi CFLAGS='-O2 -g0' && \
    make -s -j"$(nproc)" curlewd curlew && \
    strip curlewd curlew
# Ask dpkg for the packages of the libraries, because their names differ between distributions.
RUN objdump -p curlewd curlew | awk '$1 == "NEEDED" {print "*/" $2}' | xargs dpkg -S >owners && \
    cut -d: -f1 owners | sort -u >libraries

FROM ${BASE}
COPY --from=build /src/libraries /usr/share/curlew/libraries
# Create /data here, so that a new volume belongs to the user curlew and needs no chown at startup.
RUN apt-get update -qq && \
    DEBIAN_FRONTEND=noninteractive xargs -a /usr/share/curlew/libraries \
        apt-get install -qq -y --no-install-recommends ca-certificates >/dev/null && \
    rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/* && \
    useradd --uid 2180 --no-create-home --home-dir /data --shell /usr/sbin/nologin curlew && \
    install -d -m 0700 -o curlew -g curlew /data
COPY LICENSE console/js-yaml.LICENSE /usr/share/doc/curlew/
USER 2180:2180
VOLUME /data
# A node in a container cannot see which machines can reach it. CURLEW_PUBLISHED gives it the published address. Without
# that variable, clients need a token (`docker exec CONTAINER curlewd token`). With 127.0.0.1:2181 they need none, and
# the node prevents DNS rebinding by accepting only known names in the Host header. These include its host name and
# `curlew`, the usual name of the service in a compose file.
ENV CURLEW_DATA_DIR=/data CURLEW_LISTEN=0.0.0.0:2181 CURLEW_ALLOWED_HOST=curlew
EXPOSE 2181 2190
HEALTHCHECK --interval=3s --timeout=3s --start-period=120s --retries=3 CMD ["/usr/bin/curlewd", "health"]
ENTRYPOINT ["/usr/bin/curlewd"]
# `./dev release` sets this.
ARG VERSION
LABEL org.opencontainers.image.title=curlew \
      org.opencontainers.image.description="A coordination service that you talk to with curl" \
      org.opencontainers.image.licenses="Apache-2.0 AND MIT" \
      org.opencontainers.image.version=$VERSION
# The programs come last, so that a change of the source repeats only this step of the stage.
COPY --from=build /src/curlewd /src/curlew /usr/bin/
