import Foundation
import Testing

/// Debian's nginx on 127.0.0.1, which gives each request to the next node. It ends with this object.
///
/// It repeats no request and avoids no node: a client gets 502 from a node that is down. The header `X-Node` of an
/// answer names the node. `scripts/install-missing` fetches the program.
final class Balancer {
    let client: HTTPClient
    let process: NodeProcess

    init(of cluster: TestCluster, maxBodyBytes: Int = 1 << 20) throws {
        let program = try #require(
            [Promtool.file(".build/tools/nginx"), "/usr/sbin/nginx"].first {
                FileManager.default.isExecutableFile(atPath: $0)
            }, "no nginx: run scripts/install-missing --for-tests")
        let port = try FreePorts.take(1)[0]
        let servers = cluster.members.map { "server \($0.host):\($0.httpPort) max_fails=0;" }.joined(separator: " ")
        let configuration = """
            # A user namespace may have no other user to own the temporary files.
            user root;
            daemon off;
            master_process off;
            pid nginx.pid;
            error_log stderr crit;
            events {}
            http {
                access_log off;
                client_max_body_size \(maxBodyBytes);
                client_body_temp_path nginx-temp;
                proxy_temp_path nginx-temp;
                fastcgi_temp_path nginx-temp;
                scgi_temp_path nginx-temp;
                uwsgi_temp_path nginx-temp;
                upstream nodes { \(servers) }
                server {
                    listen 127.0.0.1:\(port);
                    location / {
                        proxy_pass http://nodes;
                        proxy_http_version 1.1;
                        proxy_buffering off;
                        proxy_next_upstream off;
                        proxy_set_header Host $http_host;
                        proxy_set_header X-Forwarded-For $remote_addr;
                        add_header X-Node $upstream_addr always;
                    }
                }
            }
            """
        let directory = cluster.directory
        try configuration.write(to: directory.appendingPathComponent("nginx.conf"), atomically: true, encoding: .utf8)
        client = HTTPClient(port: port)
        process = try NodeProcess(
            command: [program, "-p", directory.path + "/", "-c", "nginx.conf"], in: directory, log: "nginx.log")
    }
}
