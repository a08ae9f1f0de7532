# The configuration of this node. It may hold secrets, so only root and the group auto-cluster-sync can read it.
# /usr/share/doc/auto-cluster-sync/examples/reference.yaml explains every setting. After a change:
#
#   auto-cluster-sync check-config /etc/auto-cluster-sync/config.yaml && systemctl restart auto-cluster-sync

node:
  transport:
    kind: udp # or zmq; the same on all nodes
  http:
    # Only this machine reaches the data. "::" is every interface. Other machines then need a token, and TLS for it:
    # set tokens_file and tls, or let `auto-cluster-sync init` write all files.
    host: 127.0.0.1
    port: 8080
    # Behind a balancer that adds no X-Forwarded-For, set this on all nodes. It refuses /todos/{id}, which names another
    # todo on each node.
    # balanced: true
  database:
    path: /var/lib/auto-cluster-sync/todos.db
  backup:
    # The service sets this variable to /var/backups/auto-cluster-sync. For no backups, remove this section.
    directory: ${AUTO_CLUSTER_SYNC_BACKUPS:-backups}
    interval: 1d
    keep: 7

# Without this section the node stands alone. All nodes of a cluster have the same section, and different host names.
# They reach each other at port 7946, over UDP and TCP. zmq needs one more TCP port: behind a firewall, set
# node.transport.publish_addr to ":7947". `auto-cluster-sync -keygen` prints a new cluster key.
# Name all machines as seeds, or at least three: an empty node waits only for those.
#cluster:
#  name: todos
#  seeds: ["todo-a.example:7946", "todo-b.example:7946", "todo-c.example:7946"]
#  encrypt_key: KEY
