# Node 1 of a cluster of three on one machine. In three terminals:
#
#   auto-cluster-sync -config configs/local_1.yaml
#   auto-cluster-sync -config configs/local_2.yaml
#   auto-cluster-sync -config configs/local_3.yaml
#
# `make run` reads its own copy, run/local_1.yaml. configs/reference.yaml lists every setting with its default.

log_level: info # debug, info, warn, error

collections_file: collections.yaml # your own data; the file lies beside this one

node:
  name: node-1 # different on every node
  transport:
    kind: udp # or zmq; the same on every node
    bind_addr: "127.0.0.1:7946" # where the other nodes reach this one
  http:
    host: 127.0.0.1 # this machine only; 0.0.0.0 listens on every interface
    port: 8080 # try: curl http://localhost:8080/todos
  database:
    path: ./todos-node1.db # this node's own file; created when it is missing

cluster:
  bootstrap: true # serves alone with a new database; remove this line once the cluster has data
  # Some nodes of the cluster. One that answers is enough. A node skips its own address, so the list can be the same on
  # every node.
  seeds:
    - "127.0.0.1:7946"
    - "127.0.0.1:7947"
    - "127.0.0.1:7948"
