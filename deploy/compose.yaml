# Three nodes on one machine, at http://localhost:8080 to 8082. Needs Docker Compose 2.23.1. See docs/deploy.md.
#
#   docker build -f deploy/Dockerfile -t auto-cluster-sync .
#   (umask 077 && for name in CLUSTER_KEY API_TOKEN ADMIN_TOKEN; do
#     grep -qs "^$name=" deploy/.env || echo "$name=$(docker run --rm auto-cluster-sync -keygen)" >>deploy/.env
#   done)
#   docker compose -f deploy/compose.yaml up --detach --wait

name: auto-cluster-sync

x-node: &node
  image: auto-cluster-sync
  pull_policy: never
  command: [-config, /etc/auto-cluster-sync/config.yaml]
  # The tokens of the commands in a container.
  environment:
    AUTO_CLUSTER_SYNC_TOKENS: /run/secrets/tokens
    AUTO_CLUSTER_SYNC_ADMIN_TOKENS: /run/secrets/admin-tokens
  configs:
    - { source: node, target: /etc/auto-cluster-sync/config.yaml }
  secrets:
    - { source: cluster-key, target: /run/secrets/cluster-key, uid: "10001", gid: "10001", mode: 0400 }
    - { source: tokens, target: /run/secrets/tokens, uid: "10001", gid: "10001", mode: 0400 }
    - { source: admin-tokens, target: /run/secrets/admin-tokens, uid: "10001", gid: "10001", mode: 0400 }
  restart: unless-stopped
  # Must be more than node.http.drain and 6 s together.
  stop_grace_period: 20s
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

# The host name is the name of the node. Only this machine reaches the ports: other machines would need TLS.
services:
  node-1:
    <<: *node
    hostname: node-1
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["node-1:/data"]
  node-2:
    <<: *node
    hostname: node-2
    ports: ["127.0.0.1:8081:8080"]
    volumes: ["node-2:/data"]
  node-3:
    <<: *node
    hostname: node-3
    ports: ["127.0.0.1:8082:8080"]
    volumes: ["node-3:/data"]

configs:
  node:
    content: |
      node:
        transport:
          kind: udp # or zmq; to change it later, see docs/transports.md
        http:
          balanced: true # clients may use any node: docs/todos.md#behind-a-load-balancer
          tokens_file: /run/secrets/tokens
          admin_tokens_file: /run/secrets/admin-tokens
          # Tokens count without TLS only from the network below: from its containers, and from this machine.
          allow_clear: [10.79.47.0/24]
        database: { path: /data/todos.db }
      cluster:
        name: todos
        # An empty node waits for each of these, since any of them may have the data.
        seeds: ["node-1:7946", "node-2:7946", "node-3:7946"]
        encrypt_key_file: /run/secrets/cluster-key
      # docs/collections.md has all types and rules. After a change, use `up --force-recreate`: docs/deploy.md.
      collections:
        products:
          fields:
            name: { type: string, required: true }
            price: { type: integer, minimum: 0 }
            status: { type: string, enum: [draft, live], default: live }
            stock: { type: counter, minimum: 0 }
            tags: set
          indexes: [[status, price]]
          history: 7d

secrets:
  cluster-key:
    environment: CLUSTER_KEY
  tokens:
    environment: API_TOKEN
  admin-tokens:
    environment: ADMIN_TOKEN

networks:
  default:
    ipam:
      config: [{ subnet: 10.79.47.0/24 }]

volumes:
  node-1:
  node-2:
  node-3:
