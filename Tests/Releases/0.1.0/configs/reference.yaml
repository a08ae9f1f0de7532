# Every key, with its default. All of them are optional, unknown ones are errors. A key without a value, and one that is
# null, counts as not given. Flags beat the file: -port, -db, -node-name, -bind-addr (or -serf-addr), -publish-addr,
# -transport.

# How much is logged: debug, info, warn or error.
log_level: info

node:
  # Unique in the cluster; 1 to 128 printable ASCII characters. Default: the host name.
  name:

  # How this node talks to the others. A bind_addr, or a list of seeds below, be it empty ("seeds: []"), makes the node
  # part of a cluster; without either it stands alone.
  transport:
    # udp: raw UDP gossip; needs UDP and TCP at bind_addr. zmq: ZeroMQ; needs TCP at bind_addr and at publish_addr.
    # The same on every node.
    kind: udp
    # host:port or "[IPv6 address]:port". Port 0 takes any free one. Default, when only seeds are given: 0.0.0.0:7946.
    bind_addr:
    # What the other nodes dial, where that is not bind_addr: behind address translation, or in a container.
    advertise_addr:
    # With zmq only: where this node publishes its changes. Peers are told the port when they connect, so that nobody
    # else has to know it. Port 0 takes any free one. Default: the host of bind_addr and any free port; behind a
    # firewall give it a port of its own.
    publish_addr:

  # The older way to write "transport: { kind: udp, bind_addr: ... }"; not both at once, and not with zmq.
  # serf:
  #   bind_addr: "127.0.0.1:7946"

  # The REST API.
  http:
    host: 0.0.0.0
    # Port 0 takes any free one.
    port: 8080
    # HTTPS, over HTTP/1.1 and HTTP/2, with these PEM files; cert may hold a chain, key must not be encrypted. With
    # client_ca, clients need a certificate that one of its certificates has signed. Without any of them: HTTP in clear.
    # SIGHUP reads the files anew.
    tls:
      cert:
      key:
      client_ca:
    # With either, every request but /health/ready has to show a token: "Authorization: Bearer TOKEN". A token is 16 to 512
    # characters of A-Z a-z 0-9 - . _ ~ + /, with = only at the end. The file has one a line, up to 100; blank lines, and
    # lines that begin with #, say nothing, and SIGHUP reads it anew. Not both at once.
    token:
    tokens_file:
    # What one client may take. Times in seconds, fractions allowed, above 0 and up to 3600.
    limits:
      # All header fields of a request: 1024 to 1048576 bytes.
      header_bytes: 65536
      # One of them: 1024 to 1048576 bytes.
      header_field_bytes: 16384
      # 16 to 1000.
      header_count: 100
      # 1024 to 16777216.
      body_bytes: 1048576
      # Until a body is complete.
      body_timeout: 30
      # Without a request, and within one that does not go on.
      idle_timeout: 30
      # While a client takes nothing of its answer.
      stall_timeout: 60
      # Until a TLS handshake is complete.
      tls_handshake_timeout: 10
      # At once; 1 to 100000. More wait.
      connections: 4096
      # Requests at once on one HTTP/2 connection: 1 to 1000.
      h2_streams: 100

  database:
    # A relative path starts in the directory that the node was started in.
    path: ./todos.db
    # full: what was acknowledged survives a power cut. normal: faster; a power cut may take the last writes of this
    # node, which the other nodes still have.
    synchronous: full

cluster:
  # Up to 256 addresses, host:port; host names are resolved afresh on every attempt. One that answers is enough, those
  # that do not are tried again for ever, and the node's own address is skipped.
  seeds:

  # Seconds, fractions allowed: how long to wait at start for seeds that do not answer at all.
  join_timeout: 10

  # Seconds: how long the first synchronisation may stand still before the node opens and says that it is not synced.
  sync_timeout: 30

  # The secret that all nodes share, which "auto-cluster-sync -keygen" makes: base64 of 32 bytes. Without one, messages
  # go in clear and anybody who can reach bind_addr can join. With it, udp seals every message itself, and zmq uses
  # ZeroMQ's CURVE with keys that are derived from it.
  encrypt_key:
