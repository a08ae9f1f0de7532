# An example for nodes with HTTPS and API tokens. Paths are relative to this file. Prometheus notices changed files.
global:
  scrape_interval: 15s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: auto-cluster-sync
    scheme: https
    # A file with one API token only: one line of node.http.tokens_file. Without API tokens, remove this section.
    authorization:
      credentials_file: token
    tls_config:
      # The CA of the nodes' certificates, or a self-signed certificate. That of init is ca.pem.
      ca_file: node.pem
      # If the nodes have node.http.tls.client_ca:
      # cert_file: client.pem
      # key_file: client.key
    static_configs:
      - targets: ["localhost:8443", "localhost:8444", "localhost:8445"]
