using Microsoft.AspNetCore.Http;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Clients of other makers get the same from the node's HTTP/2 as from nginx.</summary>
[Slow(Part.Peers)]
public sealed class ForeignClientTests
{
    private const string Host = "shop.test", Python = "/usr/bin/python3";

    private const string Page = """
        <script type="module">
        const sizes = await Promise.all(Array.from({ length: 300 }, async (_, i) =>
          (await (await fetch(`/?size=100000&${i}`)).text()).length));
        for (let i = 0; i < 300; i++)
          await (await fetch(`/quiet?${i}`)).body.cancel();
        const put = path => fetch(path, { method: "PUT", body: new Blob([new Uint8Array(5e6)]) });
        document.title = [
          performance.getEntriesByType("navigation")[0].nextHopProtocol, ...new Set(sizes),
          (await put("/")).headers.get("seen-body"), (await put("/early")).status];
        document.querySelector("iframe").remove();
        </script><iframe src="/quiet"></iframe>
        """;

    [Fact]
    public async Task Grpcio_gets_the_same_results_as_without_a_proxy()
    {
        var script = Path.Combine(SourceTree.Root, "tests/Orchestrator.Http.Tests/Http/grpc_interop.py");
        using PeerServer replica = new(), nginx = new();
        await replica.StartAsync(Python, script, "serve", $"{replica.Port}");
        await using var node = new TestIngress();
        await RouteAsync(node, nginx, "127.0.0.1", replica.Port);
        var pem = Path.Combine(nginx.Home, "tls.pem");
        async Task<string[]> CallAsync(int port, params string[] certificate) =>
            (await TestCommands.RunAsync(Python, [script, "call", $"{port}", .. certificate])).Succeeded().Split('\n');

        var direct = await CallAsync(replica.Port);

        Assert.Contains("concurrent_large_unary {314159}", direct);
        void AssertSame(string[] lines) =>
            Assert.True(lines.SequenceEqual(direct), string.Join('\n', lines.Except(direct)));
        AssertSame(await CallAsync(node.Ingress.Ports.Plain));
        AssertSame(await CallAsync(node.Ingress.Ports.Tls, pem));
        AssertSame(await CallAsync(nginx.TlsPort, pem));
    }

    [Theory]
    [InlineData("nghttp -w 8 -W 10 $1/?size=300000 | wc -c", "300000")]
    [InlineData("nghttp --header-table-size=0 --continuation --padding=200 -m 3 $1/quick", "ababab")]
    [InlineData("nghttp -v -d upload --no-content-length $1", "seen-body: 20000000")]
    // With --expect-continue, nghttp ends its own upload after a second, so curl asks for the status 100.
    [InlineData("curl -ski -T upload -H Expect:100-continue --expect100-timeout 100 $1/", "seen-body: 20000000")]
    [InlineData("h2load -n 5000 -c 2 -m 128 $1/?size=40000", "5000 succeeded")]
    [InlineData("curl -sk -T upload -w '%{http_version} %{http_code},' $1/early?[1-3]", "2 401,2 401,2 401,")]
    [InlineData("curl -ski -T - $1/ </dev/null", "seen-body: 0")]
    [InlineData("curl -skZ --parallel-max 100 \"$1/?size=200000&[1-100]\" | (sleep 1; wc -c)", "20000000")]
    [InlineData(
        "chromium-headless-shell $([ $(id -u) != 0 ] || echo --no-sandbox) --disable-gpu --disable-quic "
        + "--disable-background-networking --no-proxy-server --user-data-dir=profile --ignore-certificate-errors "
        + "--host-resolver-rules='MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' --dump-dom $1/page",
        "<title>h2,100000,5000000,401</title>")]
    public async Task A_client_prints(string command, string expected)
    {
        await using var node = new TestIngress();
        using var nginx = new PeerServer();
        await RouteAsync(node, nginx, await node.RunAsync(AnswerAsync), node.ReplicaPort);
        nginx.Write("upload", new string('a', 20_000_000));

        foreach (var port in new[] { nginx.TlsPort, node.Ingress.Ports.Tls })
        {
            var result = await TestCommands.RunAsync(
                "env", ["-C", nginx.Home, "timeout", "90", "sh", "-c", command, "sh", $"https://127.0.0.1:{port}"]);
            Assert.True(result.Output.Contains(expected), $"{(port == nginx.TlsPort ? "nginx" : "node")}: {result}");
        }
    }

    private static async Task RouteAsync(TestIngress node, PeerServer nginx, string replica, int port)
    {
        await Nginx.StartAsync(nginx, Host, $"{replica}:{port}");
        var (secure, plain) = (node.WithTls(node.Service("web", Host, replica)), node.Service("any", "*", replica));
        secure.Http[0].Port = plain.Http[0].Port = port;
        node.Secrets[secure.Http[0].CertificateVersion] = File.ReadAllBytes(Path.Combine(nginx.Home, "tls.pem"));
        await node.SetAsync(secure, plain);
    }

    private static async Task AnswerAsync(HttpContext context)
    {
        context.Response.ContentType = "text/html";
        switch (context.Request.Path)
        {
            case "/page" or "/quick":
                await context.Response.WriteAsync(context.Request.Path == "/page" ? Page : "ab");
                break;
            case "/early":
                context.Response.StatusCode = 401;
                break;
            case "/quiet":
                await context.Response.WriteAsync(EchoReplica.Text(5000));
                await Task.Delay(Timeout.Infinite, context.RequestAborted);
                break;
            default:
                await EchoReplica.AnswerAsync(context);
                break;
        }
    }
}
