# An image of a node. The node runs as a user without rights and keeps its database in the volume /data.
#
#   docker build -f deploy/Dockerfile -t auto-cluster-sync .
#   docker run -p 8080:8080 -v todos:/data auto-cluster-sync
#   docker run -p 8080:8080 -v todos:/data -v "$PWD/node.yaml:/node.yaml:ro" auto-cluster-sync -config /node.yaml
#
# The node is user 10001, which must be able to read node.yaml.

FROM swift:6.3-bookworm AS build
RUN apt-get update \
    && apt-get install -y --no-install-recommends libsodium-dev libsqlite3-dev libzmq3-dev \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /source
COPY Package.swift Package.resolve[d] ./
COPY Sources Sources
# Package.swift names the tests, so they have to be here. They are not built.
COPY Tests Tests
RUN swift build -c release --product auto-cluster-sync --static-swift-stdlib \
    && install -D "$(swift build -c release --show-bin-path)/auto-cluster-sync" /built/auto-cluster-sync

# Debian 12 with Swift's libraries.
FROM swift:6.3-bookworm-slim
RUN apt-get update \
    && apt-get install -y --no-install-recommends curl libsodium23 libsqlite3-0 libzmq5 \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --uid 10001 --home-dir /data --no-create-home node \
    && install -d -m 700 -o node /data
COPY --from=build /built/auto-cluster-sync /usr/local/bin/
USER node
WORKDIR /data
VOLUME /data
# 8080: the REST API. 7946: other nodes, with udp over UDP and TCP. 7947: what a node publishes with zmq, if
# publish_addr has this port.
EXPOSE 8080 7946 7946/udp 7947
# For a node with another port, or with TLS, give docker run a --health-cmd that asks node.http.admin.
HEALTHCHECK --start-period=5s CMD ["curl", "-fsS", "-o", "/dev/null", "http://127.0.0.1:8080/health/live"]
ENTRYPOINT ["auto-cluster-sync"]
