# An image of a node. The node runs as user 10001 and keeps its database in the volume /data. See docs/deploy.md.
#
#   docker build -f deploy/Dockerfile -t auto-cluster-sync .
#   docker run -p 127.0.0.1:8080:8080 -v todos:/data auto-cluster-sync
#
# Requests need the API token in /data/tokens, which the node makes at its first start.

FROM swift:6.3-bookworm AS build
RUN apt-get update \
    && apt-get install -y --no-install-recommends \
        binutils libsodium-dev libsqlite3-dev libssl-dev libzmq3-dev python3 zlib1g-dev \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY .swift-version Package.swift Package.resolve[d] ./
COPY Sources Sources
# Package.swift names the tests, so they have to be here. They are not built.
COPY Tests Tests
COPY scripts/swift-build scripts/
COPY scripts/compiler scripts/compiler
RUN scripts/swift-build --product auto-cluster-sync && scripts/swift-build --product auto-cluster-sync-lab
COPY scripts/make-dist scripts/make-notices scripts/
COPY deploy/licenses deploy/licenses
RUN scripts/make-dist /dist && scripts/make-notices >/dist/NOTICES

FROM debian:bookworm-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends ca-certificates libsodium23 libsqlite3-0 libssl3 libzmq5 \
    && rm -rf /var/lib/apt/lists/* \
    && groupadd --gid 10001 node \
    && useradd --uid 10001 --gid node --home-dir /data --no-create-home --no-log-init node \
    && install -d -m 700 -o node -g node /data
COPY --from=build /dist/auto-cluster-sync /dist/auto-cluster-sync-lab /usr/local/bin/
COPY --from=build /dist/NOTICES /usr/local/share/doc/auto-cluster-sync/
COPY LICENSE configs/reference.yaml /usr/local/share/doc/auto-cluster-sync/
# Kubernetes needs a number to see that the user is not root.
USER 10001:10001
# Without this setting Swift's library for threads logs that it may not raise their priority.
ENV LIBDISPATCH_LOG=NO
# The root file system may be read-only.
ENV TMPDIR=/data
# A node without -config makes this file, and commands in the container show its token.
ENV AUTO_CLUSTER_SYNC_TOKENS=tokens
WORKDIR /data
VOLUME /data
# 8080: the REST API. 7946: other nodes, with udp over UDP and TCP. 7947: what a node publishes with zmq, if
# publish_addr has this port.
EXPOSE 8080 7946 7946/udp 7947
# A node with another port, or with client_ca, needs a check with the --url of node.http.admin.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["auto-cluster-sync", "probe"]
ENTRYPOINT ["auto-cluster-sync"]
