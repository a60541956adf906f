namespace Orchestrator.Tests.Http;

/// <summary>Debian's nginx as a proxy for a replica. It runs without root privileges.</summary>
internal static class Nginx
{
    /// <param name="host">The only host whose requests are passed to the replica.</param>
    public static Task StartAsync(PeerServer server, string host, string replica)
    {
        server.Write("tls.pem", TestIngress.MakePem(host));
        var configuration = server.Write("nginx.conf", Configure(server, host, replica));
        File.SetUnixFileMode(server.Home, (UnixFileMode)0b111_111_111);
        string[] nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"];
        string[] command = ["nginx", "-e", "error.log", "-p", server.Home, "-c", configuration];
        return server.StartAsync([.. Environment.IsPrivilegedProcess ? nobody : [], .. command]);
    }

    // Buffers are off, and headers are set as by the node. All other settings are nginx's defaults.
    private static string Configure(PeerServer server, string host, string replica) => $$"""
        daemon off; master_process off; pid nginx.pid; error_log error.log;
        events { }
        http {
          access_log off;
          client_body_temp_path body; proxy_temp_path proxy;
          fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
          large_client_header_buffers 4 16k;
          map $http_upgrade $connection_upgrade { default Upgrade; "" ""; }
          upstream replica { server {{replica}}; keepalive 8; }
          proxy_http_version 1.1; proxy_buffering off; proxy_request_buffering off;
          proxy_set_header Host $http_host; proxy_set_header X-Forwarded-Host $http_host;
          proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto $scheme;
          proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $connection_upgrade;
          proxy_pass_header Server; proxy_pass_header Date;
          server {
            listen 127.0.0.1:{{server.TlsPort}} ssl http2; ssl_certificate tls.pem; ssl_certificate_key tls.pem;
            client_max_body_size 0; keepalive_requests 100000;
            location / { proxy_pass http://replica; }
            location /grpc. { grpc_pass {{replica}}; }
          }
          server { listen 127.0.0.1:{{server.Port}} default_server; return 404; }
          server { listen 127.0.0.1:{{server.Port}}; server_name {{host}}; location / { proxy_pass http://replica; } }
        }
        """;
}
