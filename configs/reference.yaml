# Every setting with its default. All are optional; unknown keys are errors. Flags override the file.
# A key without a value, or with null, is not given. The settings that keep others out need an explicit null: there an
# empty value is an error. Seconds may also be written 500ms, 1m30s or 7d. ${NAME} and ${NAME:-default} in a value come
# from the environment.

# How much is logged: debug, info, warn or error.
log_level: info

# A file with the sections collections and views, which all nodes can share. These may also stand in this file. SIGHUP
# applies changes.
collections_file:

node:
  # Name of this node, unique in the cluster: 1 to 128 printable ASCII characters. Default: the host name.
  name:

  # With cluster.hub: the name of this node's site, such as a shop. The nodes of one site send each other their changes
  # at once. Default: the node is alone at its site.
  site:

  # How this node talks to the others. A bind_addr, or a list of seeds below, makes the node part of a cluster. An empty
  # list does too: "seeds: []". Without either the node stands alone.
  transport:
    # How nodes talk to each other, the same on all nodes: udp, zmq.
    kind: udp
    # Address for the other nodes; turns the cluster on. Port 0 takes any free one. Default, when only seeds are given:
    # "[::]:7946", which is every interface, over IPv4 and IPv6.
    bind_addr:
    # The address that other nodes dial, where that is not bind_addr: behind address translation, or in a container.
    # Default: bind_addr; where that is every interface, the address from which this machine reaches the others.
    advertise_addr:
    # Address on which zmq publishes changes. Peers learn the port when they connect. Default: the host of bind_addr and
    # any free port; behind a firewall choose a fixed port.
    publish_addr:
    # Address at which other nodes reach publish_addr, where ports or addresses are mapped, as for a container. Port 0:
    # the same port. Without encrypt_key its host must be that of advertise_addr. Default: publish_addr.
    publish_advertise_addr:
    # Address for the serf program, such as 127.0.0.1:7373: members, info, monitor, rtt, reachability, leave and
    # force-leave. Only for a node of a cluster. An address other than loopback needs rpc_auth. Default: off.
    rpc_addr:
    # The secret that the serf program has to show with -rpc-auth: 16 to 512 characters, as in node.http.token. It
    # travels unencrypted.
    rpc_auth: null

  # The same as -bind-addr. The older name of node.transport.bind_addr; not both at once.
  # serf:
  #   bind_addr: "127.0.0.1:7946"

  # The REST API.
  http:
    # Address of the REST API. "::" is every interface, over IPv4 and IPv6; 0.0.0.0 is IPv4 alone.
    host: "::"
    # HTTP port; 0 takes any free one.
    port: 8080
    # true: other machines need no token, unless token or tokens_file is set. Anyone who reaches the API can then read
    # and change all data without access. Default: they need a token, a JWT or a client certificate.
    allow_open:
    # The networks whose clients need no TLS, up to 100, such as [10.0.0.0/24]; true: none does. Default: a token or JWT
    # from another machine counts only over TLS.
    allow_clear:
    # Further host names by which clients may call this node, up to 100. Addresses, names without a dot, this machine's
    # name, and the names in host, admin, bind_addr and advertise_addr are always allowed. A request to another name
    # gets 421, so that no page in a browser reaches the data by pointing its own name at this node. With API tokens,
    # and over TLS, all names are allowed, except for admin.
    hosts:
    cors:
      # Origins whose pages may use the API from a browser, up to 100, such as https://todos.example. Pages of other
      # origins cannot write.
      origins:
    # The path under which a proxy shows the API, such as /shop. Links and /docs then have the path, and requests may
    # come with it or without.
    base_path:
    # true: a balancer spreads the requests of one client over the nodes. Tags and cursors of todos then hold on every
    # node, and a request by numeric id is refused. Set it on all nodes. Default: true in a cluster, for a request with
    # a proxy's header such as X-Forwarded-For.
    balanced:
    # host:port of a second listener for probes and scrapes. It serves only /health/* and /metrics, without TLS and API
    # tokens: bind it where only probes and scrapes reach it. The first listener serves them too.
    admin:
    # Seconds that the node goes on serving after SIGTERM while /health/ready answers 503, so that balancers can turn
    # away first. A second signal ends the wait.
    drain: 0
    # HTTPS, over HTTP/1.1 and HTTP/2, with these PEM files. SIGHUP makes the node read the files again. Without cert
    # and key: unencrypted HTTP.
    tls:
      # The node's certificate. Certificates that lead from it to a root may follow in the file.
      cert: null
      # The certificate's key, not encrypted.
      key: null
      # With this file, clients need a certificate that one of the file's certificates has signed.
      client_ca: null
    # The API token that requests have to show: "Authorization: Bearer TOKEN". Only /health/live, /health/ready,
    # /client.js and the page / need none, unless a collection or view allows public access: that opens it, and its
    # entry in /api. An API token has 16 to 512 characters of A-Z a-z 0-9 - . _ ~ + /, with = only at the end.
    token: null
    # A file with up to 100 API tokens, one per line, in place of token. Blank lines and comments with # are ignored.
    # SIGHUP makes the node read the file again.
    tokens_file: null
    # The admin token, for the operations below /admin, such as backups. They accept no other token. It also opens every
    # collection. Without one, each start writes a new one to DATABASE-admin-token, where the commands of the node's
    # user find it.
    admin_token: null
    # A file like tokens_file, in place of admin_token.
    admin_tokens_file: null
    # JSON Web Tokens of a login service, for collections and views whose access names owner or authenticated.
    jwt:
      # A JSON Web Key Set with the public keys of the login service. SIGHUP makes the node read the file again.
      jwks_file: null
      # The URL of such a set, in place of jwks_file. The node keeps a copy beside its database, and goes on with that
      # while the URL does not answer.
      jwks_url: null
      # A file with the root CAs of jwks_url in PEM. null: those of the system and of SSL_CERT_FILE.
      jwks_ca: null
      # A file with the JWT secret for HS256, of at least 32 bytes, in place of jwks_file. Line ends at its end do not
      # count.
      secret_file: null
      # A text, or a list of up to 100. The claim iss of a JWT must be one. null: any.
      issuer: null
      # A text, or a list of up to 100. The claim aud of a JWT must name one. null: a JWT with aud is refused.
      audience: null
      # The claim with the roles of a JWT: a list, the keys of an object, or names between blanks. Dots lead into
      # objects: realm_access.roles.
      roles_claim: null
    # The most that one client may take. Sizes may have a unit: 64KiB.
    limits:
      # All header fields of a request together: 1024 to 1048576 bytes.
      header_bytes: 65536
      # One header field: 1024 to 1048576 bytes.
      header_field_bytes: 16384
      # Header fields: 16 to 1000.
      header_count: 100
      # A request's body: 1024 to 16777216 bytes. A todo takes 7 KiB at most. /api and imports take at least 8 MiB.
      body_bytes: 65536
      # Seconds until the body of a request is complete.
      body_timeout: 30
      # Seconds that a connection may be without a request, or a request may stand still. Use more than the balancer in
      # front keeps its idle connections, which is mostly 60: else the balancer sends requests on connections that the
      # node is closing.
      idle_timeout: 75
      # Seconds that a client may take nothing of its answer.
      stall_timeout: 60
      # Seconds until a TLS handshake is complete.
      tls_handshake_timeout: 10
      # Connections of all clients: 1 to 100000. One address, or one /64 of IPv6, has a quarter of them at most. When
      # none is left, the node closes idle ones; when none is idle, it answers /health, and everything else with 503.
      connections: 4096
      # Concurrent requests on one HTTP/2 connection: 1 to 1000.
      h2_streams: 100

  database:
    # Database file. A relative path begins in the directory in which the node was started.
    path: ./todos.db
    # full: acknowledged writes survive a power cut. normal: faster; a power cut may take the last writes of this node.
    # The other nodes still have them, unless the cut took theirs too.
    synchronous: full
    # Seconds between garbage collections of tombstones, the marks that deletes leave. Give all nodes the same value.
    collection_interval: 10
    # How long a node remembers a delete. Within that time, restored and evicted nodes merge like members. Give all
    # nodes the same value: the shortest one counts.
    tombstone_retention: 7d
    # Seconds that a query may work for one page or one count. A query that takes longer gets 503.
    query_timeout: 2
    # true: a reload or a start also takes a change of the node's own declarations that loses data, such as a shorter
    # ttl or history. Remove it afterwards. false: the node goes on with the former values, and warns.
    force_declarations: false

  backup:
    # The node writes verified backups into this directory, and creates it if its parent exists. Default: no backups.
    directory:
    # Time from one good backup to the next: 1s to 365d.
    interval: 1h
    # The number of good backups that stay: 1 to 10000. The oldest is removed after a new one was verified.
    keep: 24

cluster:
  # Name of the cluster: 1 to 64 letters, digits, -, _ and . characters. Nodes of different clusters never become
  # members of one, whatever address or seed leads from one to the other: give each cluster its own name. A database
  # that is started under another cluster's name keeps its data and forgets its members, so a backup of one cluster can
  # start as another.
  name: default

  # Addresses of nodes to join, up to 256: a list of host:port, or one text with commas. One that answers is enough. The
  # node resolves host names again at every attempt, tries again for ever, and skips its own address.
  seeds:

  # lan, or wan for slow or metered links: under a tenth of the idle traffic, and a failure shows after a minute. Unless
  # they are set, wan makes collection_interval 60, sync_timeout 120, and join_timeout 2 for a node with data. A member
  # with data then takes writes within 5 s of its start, and catches up meanwhile.
  profile: lan

  # The node.name of the hub, the same on all nodes and on the hub itself. A node then exchanges heartbeats and changes
  # only with the hub and its own site, and the hub passes changes on within 5 s. While the hub is away, or a member
  # names none or another, all nodes talk directly. Default: there is no hub.
  hub:

  # shared: the node has the collections and views of its own files until the first apply, and then follows the
  # declarations that apply stores in the cluster. local: it keeps its own, with their rights.
  declarations: shared

  # true: no seed has data. If no other node answers within two seconds, this node begins the cluster, and is synced.
  # Use it for the first start of a new cluster, and remove it afterwards. false: a new, empty database waits for a
  # member or all its seeds, since they may hold data. A node without collections serves after join_timeout, but is not
  # synced.
  bootstrap: false

  # Seconds that a node waits at its start for seeds that do not answer. With the profile wan, a member with data waits
  # 3 at most.
  join_timeout: 10

  # Seconds that the first sync may stand still. Then the node becomes ready, and says that it is not synced. A new node
  # with a part of the data does not become ready.
  sync_timeout: 30

  # Seconds after which a member that is down is evicted, so that tombstones no longer wait for it: 7d is a week. The
  # running members must outnumber the failed ones, and be at least half of all. null: only the command evict does that.
  member_retention: null

  # Seconds without a word from any other member after which the node says that it is not ready, so that balancers avoid
  # it. null: never. The node cannot tell a cut network from dead members: of a cluster of two, the survivor is not
  # ready either. With the profile wan, a node is also not ready while it catches up after its start.
  max_staleness: null

  # The cluster key, a secret that all nodes share: base64 of 32 bytes. "auto-cluster-sync -keygen" makes one. It
  # encrypts and authenticates everything that nodes send each other. An empty value is no key. Without a key a node
  # runs only on loopback addresses, or with allow_clear.
  encrypt_key: null

  # true: a cluster without a cluster key may listen where other machines reach it. Any host that reaches bind_addr can
  # then read and change all data, and stop nodes. Only for a network of the nodes alone.
  allow_clear: false

  # A file with the cluster key, instead of encrypt_key, such as a secret of Kubernetes or Compose. The node reads it at
  # the start.
  encrypt_key_file: null

  # Up to 8 cluster keys, instead of encrypt_key: the first key encrypts, and any key decrypts. The word clear stands
  # for no key, while a cluster goes from clear to encrypted or back. "auto-cluster-sync keys" changes the keys of a
  # running cluster.
  encrypt_keys: null

  # The file in which the node keeps its cluster keys once "auto-cluster-sync keys" has changed them. The file then
  # overrides encrypt_key and encrypt_keys. Default: the path of the database with .keyring appended.
  keyring_file:
