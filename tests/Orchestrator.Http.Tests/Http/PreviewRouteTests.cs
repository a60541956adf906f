using System.Net;
using System.Net.Sockets;
using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Xunit;

namespace Orchestrator.Tests.Http;

public sealed class PreviewRouteTests
{
    private const string Preview = "shop.pr-1", Page = "http://page.p.test", Api = "http://api.p.test/";
    private const string File = """
        services:
          web:
            image: web
            x-orc-http:
              - {host: page.p.test, port: 80, basic_auth: orc-preview-users}
              - {host: api.p.test, port: 80, basic_auth: orc-preview-users, allow: [127.0.0.1]}
          fork: {image: web, x-orc-http: {host: fork.p.test, port: 80, basic_auth: orc-preview-users}}
          live: {image: web, x-orc-http: [{host: shop.test, port: 80}, {host: "*", port: 80}]}
        secrets: {orc-preview-users: {file: users.htpasswd}}
        """;

    private readonly List<Socket> _accepted = [];

    [Theory, InlineData(1), InlineData(2)]
    public async Task One_login_opens_all_hosts_of_its_preview_and_no_replica_sees_the_cookie(int version)
    {
        await using var stack = await StartAsync(version);

        var shared = (await stack.AskAsync($"{Page}/", RoutedStack.Login))["set-cookie"]!.Split(", ")[1].Split("; ");

        var cookie = $"Cookie: a=b; {shared[0]}; c=d";
        Assert.Equal("Domain=p.test", shared[1]);
        Assert.Equal("a=b; c=d", (await stack.AskAsync(Api, cookie)).Seen("cookie"));
        Assert.Equal("a=b; c=d", (await stack.AskAsync("http://other.p.test/", cookie)).Seen("cookie"));
        Assert.Equal(401, (await stack.AskAsync("http://fork.p.test/", cookie)).Status);
        Assert.Equal(401, (await stack.AskAsync(Api, $"Cookie: {shared[0]}0")).Status);
    }

    [Theory]
    [InlineData("OPTIONS", Page, 200), InlineData("GET", Page, 401)]
    [InlineData("OPTIONS", "http://fork.p.test", 401), InlineData("OPTIONS", $"{Page}:61000", 401)]
    public async Task The_node_answers_only_preflights_of_the_previews_pages(string method, string origin, int status)
    {
        await using var stack = await StartAsync(1);

        var reply = await stack.AskAsync($"{method} {Api}", $"Origin: {origin}", "Access-Control-Request-Method: PUT");

        Assert.Equal((status, null), (reply.Status, reply.Seen("target")));
        Assert.Equal(status == 200 ? origin : null, reply["access-control-allow-origin"]);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_container_reaches_only_the_routes_of_its_preview_and_needs_no_password(int version)
    {
        await using var stack = await StartAsync(version);
        using var client = new HttpClient(
            new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, stop) => ConnectAsync(stack, stop) });
        async Task<(int, string?)> AskAsync(string host)
        {
            using var request = Reply.Request(version, $"{Page}/", [$"Host: {host}"]);
            var reply = await Reply.GetAsync(client, request);
            return (reply.Status, reply.Seen("host"));
        }

        Assert.Equal((200, "page.p.test"), await AskAsync("Shop.test"));
        Assert.Equal((200, "api.p.test"), await AskAsync("api.p.test"));
        Assert.Equal((404, null), await AskAsync("fork.p.test"));
        Assert.Equal((404, null), await AskAsync("left-out.test"));
    }

    [Theory]
    [InlineData("a.p.example.com b.p.example.com", "p.example.com")]
    [InlineData("a.shop.example.com a.api.example.com a.example.org", "example.com")]
    [InlineData("a.shop.com a.api.com", null), InlineData("a.p.example.com", null)]
    public void The_cookie_has_the_narrowest_domain(string hosts, string? domain) =>
        Assert.Equal(domain, LoginDomains.Of(hosts.Split(' ')[0], hosts.Split(' ')));

    private static async Task<RoutedStack> StartAsync(int version)
    {
        var stack = await RoutedStack.StartAsync(File, version);
        (stack.Services["web"].Stack, stack.Services["fork"].Stack) = (Preview, "shop.pr-2");
        stack.Services["web"].ParentHosts["page.p.test"] = "shop.test";
        await stack.UpdateAsync();
        return stack;
    }

    private async ValueTask<Stream> ConnectAsync(RoutedStack stack, CancellationToken stop)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint, stop);
        var accepted = await listener.AcceptSocketAsync(stop);
        accepted.Blocking = false;
        // The finalizer of a socket would close the connection.
        _accepted.Add(accepted);
        stack.Node.Ingress.Adopt(accepted.SafeHandle, new InnerClient { Stack = Preview, Address = "10.160.16.2" });
        return new NetworkStream(socket, ownsSocket: true);
    }
}
