# Node 1 of a cluster of three on one machine that talks over ZeroMQ. In three terminals:
#
#   auto-cluster-sync -config configs/local_zmq_1.yaml
#   auto-cluster-sync -config configs/local_zmq_2.yaml
#   auto-cluster-sync -config configs/local_zmq_3.yaml
#
# `make run` reads its own copy, run/local_zmq_1.yaml. configs/reference.yaml lists every setting with its default.

log_level: info # debug, info, warn, error

collections_file: collections.yaml # your own data; the file lies beside this one

node:
  name: zmq-1 # different on every node
  transport:
    kind: zmq # or udp; the same on every node
    bind_addr: "127.0.0.1:7956" # where the other nodes reach this one, TCP
    publish_addr: "127.0.0.1:7966" # where zmq publishes changes, TCP; any free port when left out; udp ignores it
  http:
    host: 127.0.0.1 # this machine only; 0.0.0.0 listens on every interface
    port: 8090 # try: curl http://localhost:8090/todos
  database:
    path: ./todos-zmq1.db # this node's own file; created when it is missing

cluster:
  bootstrap: true # serves alone with a new database; remove this line once the cluster has data
  # Some nodes of the cluster. One that answers is enough. A node skips its own address, so the list can be the same on
  # every node.
  seeds:
    - "127.0.0.1:7956"
    - "127.0.0.1:7957"
    - "127.0.0.1:7958"
