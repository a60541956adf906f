using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>
/// Debian's nginx as a proxy for a replica. It runs without root privileges at its own loopback address.
/// </summary>
internal sealed class Nginx : IDisposable
{
    // Nginx ends with the test, even if the test is killed, because the shell's input ends then.
    private const string Script = """exec 3<&0; "$@" & nginx=$!; { read -r _ <&3; kill $nginx; } & wait $nginx""";
    private const int Nobody = 65534;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-nginx-");
    private readonly IPEndPoint _address = FindPort();
    private readonly Process _process;

    /// <param name="host">The only host whose requests are passed to the replica.</param>
    public Nginx(string host, string replica)
    {
        var configuration = Path.Combine(_directory.FullName, "nginx.conf");
        File.WriteAllText(configuration, Configure(host, replica));
        string[] command = ["nginx", "-e", "error.log", "-p", _directory.FullName, "-c", configuration];
        if (Environment.IsPrivilegedProcess)
        {
            File.SetUnixFileMode(_directory.FullName, (UnixFileMode)0b111_111_111);
            command = ["setpriv", $"--reuid={Nobody}", $"--regid={Nobody}", "--clear-groups", .. command];
        }
        _process = Process.Start(new ProcessStartInfo("sh", ["-c", Script, "sh", .. command])
        {
            RedirectStandardInput = true,
        })!;
    }

    public async Task<RawConnection> ConnectAsync()
    {
        var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(_address, TestIngress.Cancellation);
        return new RawConnection(client);
    }

    /// <summary>Waits until nginx accepts connections.</summary>
    public Task BeginAsync() => Wait.UntilAsync(() =>
    {
        Assert.False(_process.HasExited, "nginx has ended; `scripts/setup.sh test` installs it");
        using var client = new TcpClient();
        try
        {
            client.Connect(_address);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    });

    public void Dispose()
    {
        _process.StandardInput.Close();
        _process.WaitForExit();
        _process.Dispose();
        _directory.Delete(recursive: true);
    }

    // No other program uses the random address, so the port stays free until nginx opens it.
    private static IPEndPoint FindPort()
    {
        var address = new IPAddress([127, 1, (byte)Random.Shared.Next(1, 250), (byte)Random.Shared.Next(1, 250)]);
        using var listener = new TcpListener(address, 0);
        listener.Start();
        return (IPEndPoint)listener.LocalEndpoint;
    }

    // Buffers are off, and headers are set as by the node. All other settings are nginx's defaults.
    private string Configure(string host, string replica) => $$"""
        daemon off; master_process off; pid nginx.pid; error_log error.log;
        events { }
        http {
          access_log off;
          client_body_temp_path body; proxy_temp_path proxy;
          fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
          large_client_header_buffers 4 16k;
          map $http_upgrade $connection_upgrade { default Upgrade; "" ""; }
          upstream replica { server {{replica}}; keepalive 8; }
          server { listen {{_address}} default_server; return 404; }
          server {
            listen {{_address}}; server_name {{host}};
            location / {
              proxy_pass http://replica; proxy_http_version 1.1; proxy_buffering off; proxy_request_buffering off;
              proxy_set_header Host $http_host; proxy_set_header X-Forwarded-Host $http_host;
              proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto $scheme;
              proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $connection_upgrade;
              proxy_pass_header Server; proxy_pass_header Date;
            }
          }
        }
        """;
}
