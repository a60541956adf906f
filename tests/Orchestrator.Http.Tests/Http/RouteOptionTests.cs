using System.Text;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Runs the guide's examples of options with HTTP/1.1 and HTTP/2.</summary>
public sealed class RouteOptionTests
{
    [Theory, InlineData(1), InlineData(2)]
    public async Task Redirects_keep_the_path_and_the_method(int version)
    {
        await using var stack = await RoutedStack.FromGuideAsync("redirect:", version);
        async Task<string> AskAsync(string line) =>
            await stack.AskAsync(line) is var reply ? $"{reply.Status} {reply["location"]}" : "";

        Assert.Equal("301 https://www.example.com/a%20b?c", await AskAsync("http://example.com/a%20b?c"));
        Assert.Equal("308 https://www.example.com/", await AskAsync("POST http://example.net/"));
        Assert.Equal("302 http://www.example.com/posts/7?x", await AskAsync("http://www.example.com/blog/7?x"));
        Assert.Equal("200 ", await AskAsync("http://www.example.com/blog/new"));
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task Paths_are_changed_and_stay_encoded(int version)
    {
        await using var stack = await RoutedStack.FromGuideAsync("redirect:", version);

        var stripped = await stack.AskAsync("http://www.example.com/api/a%2Fb?q=/api", "X-Forwarded-Prefix: /forged");
        var rewritten = await stack.AskAsync("http://www.example.com/u/ops/x");

        Assert.Equal(("/v2/a%2Fb?q=/api", "/api"), (stripped.Seen("target"), stripped.Seen("x-forwarded-prefix")));
        Assert.Equal(("/users/ops/x", "/u/ops/x"), (rewritten.Seen("target"), rewritten.Seen("x-replaced-path")));
        Assert.Equal(400, (await stack.AskAsync("http://www.example.com/api/..%2Fv1")).Status);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task Labels_make_a_route_whose_prefix_cannot_leave_a_dot_segment(int version)
    {
        await using var stack = await RoutedStack.FromGuideAsync("traefik.http", version);

        Assert.Equal("/ami", (await stack.AskAsync("http://who.example.com/whoami")).Seen("target"));
        Assert.Equal(400, (await stack.AskAsync("http://who.example.com/who../secret")).Status);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task Headers_are_set_and_removed(int version)
    {
        await using var stack = await RoutedStack.FromGuideAsync("hsts:", version);

        var reply = await stack.AskAsync(
            "https://api.example.com/", "X-Tenant: other", "X_Tenant: other", "X-Debug: 1", "Connection: X-Tenant");

        Assert.Equal(("shop", null, null), (reply.Seen("x-tenant"), reply.Seen("x_tenant"), reply.Seen("x-debug")));
        Assert.Equal(("DENY", null), (reply["x-frame-options"], reply["server"]));
        Assert.Equal("max-age=15552000; includeSubDomains", reply["strict-transport-security"]);
        Assert.Null((await stack.AskAsync("http://api.example.com/"))["strict-transport-security"]);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task The_node_answers_preflights_and_names_only_known_origins(int version)
    {
        const string origin = "https://shop.example.com", allowed = "access-control-allow-origin";
        await using var stack = await RoutedStack.FromGuideAsync("cors:", version);

        var preflight = await stack.AskAsync(
            "OPTIONS https://api.example.com/", $"Origin: {origin}", "Access-Control-Request-Method: PUT");

        Assert.Equal((200, origin, null), (preflight.Status, preflight[allowed], preflight.Seen("target")));
        Assert.Equal("GET,PUT", preflight["access-control-allow-methods"]);
        Assert.Equal("600", preflight["access-control-max-age"]);
        Assert.Equal(origin, (await stack.AskAsync("https://api.example.com/", $"Origin: {origin}"))[allowed]);
        Assert.Null((await stack.AskAsync("https://api.example.com/", $"Origin: {origin}.org"))[allowed]);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task Large_texts_are_compressed_as_the_client_accepts(int version)
    {
        await using var stack = await RoutedStack.FromGuideAsync("compress:", version);
        (int Size, string Query, string Accepted, string? Encoding)[] cases =
        [
            (300_000, "", "gzip, br", "gzip"), (300_000, "chunked", "gzip;q=0.5, br", "br"), (2000, "", "*", "gzip"),
            (2000, "", "gzip;q=0", null), (2000, "type=image/png", "gzip", null), (100, "", "gzip", null),
            (2000, "type=text/event-stream", "gzip", null), (2000, "", ";;=", null),
        ];
        foreach (var (size, query, accepted, encoding) in cases)
        {
            var reply = await stack.AskAsync(
                $"https://api.example.com/?size={size}&{query}", $"Accept-Encoding: {accepted}");
            Assert.Equal((encoding, "Origin, Accept-Encoding"), (reply["content-encoding"], reply["vary"]));
            Assert.Equal(EchoReplica.Text(size), reply.Body);
        }
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_compressed_answer_that_breaks_off_does_not_look_complete(int version)
    {
        await using var node = new TestIngress();
        var service = node.Service("web", "*", node.Run(async c =>
        {
            await c.ReadHeadAsync();
            await c.WriteAsync("HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Length: 9000\r\n\r\nhalf");
        }));
        service.Http[0].Options = new() { Compress = true };
        await node.SetAsync(service);
        using var request = Reply.Request(version, "http://web/", ["Accept-Encoding: gzip"]);

        await Assert.ThrowsAsync<HttpRequestException>(() => Reply.GetAsync(node.Client(), request));
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_cookie_keeps_its_replica_until_that_one_leaves(int version)
    {
        const string url = "http://cart.example.com/";
        await using var stack = await RoutedStack.FromGuideAsync("sticky:", version);
        var first = await stack.AskAsync(url, "Cookie: cart=unknown");
        var cookie = $"Cookie: a=b; {first["set-cookie"]!.Split(';')[0]}";

        Assert.Matches("^cart=[0-9a-f]{16}; Path=/; Max-Age=3600; HttpOnly; SameSite=Lax$", first["set-cookie"]);
        Assert.All(
            await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => stack.AskAsync(url, cookie))),
            next => Assert.Equal((first.Seen("replica"), null), (next.Seen("replica"), next["set-cookie"])));

        stack.Services["cart"].Networks[0].Backends.Remove(new() { Address = first.Seen("replica") });
        await stack.UpdateAsync();
        var moved = await stack.AskAsync(url, cookie);
        Assert.NotEqual(first.Seen("replica"), moved.Seen("replica"));
        Assert.NotNull(moved["set-cookie"]);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_replica_with_TLS_needs_the_name_and_the_authority_of_its_route(int version)
    {
        const string url = "http://vault.example.com/?size=200000";
        await using var stack = await RoutedStack.FromGuideAsync("backend_tls:", version);
        var tls = stack.Services["vault"].Http[0].Options.BackendTls;
        stack.Node.Secrets["other"] = Encoding.UTF8.GetBytes(TestIngress.MakePem("vault.lan"));
        (string Name, string? Ca, int Status)[] cases =
        [
            ("vault.lan", "inner_ca", 200), ("vault.lan", "inner_ca", 200), ("wrong.lan", null, 200),
            ("wrong.lan", "inner_ca", 502), ("vault.lan", "other", 502),
        ];
        foreach (var (name, ca, status) in cases)
        {
            (tls.Name, tls.Ca) = (name, ca is null ? null : new() { Name = ca, Version = ca });
            await stack.UpdateAsync();
            Assert.Equal(status, (await stack.AskAsync(url)).Status);
        }
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task Large_bodies_pass_to_a_replica_with_HTTP2_and_back(int version)
    {
        await using var stack = await RoutedStack.StartAsync(
            "services: {web: {image: a, x-orc-http: {host: web, port: 1, scheme: h2c}}}", version);
        foreach (var form in new[] { "chunked", "whole", "chunked" })
        {
            using var body = new ByteArrayContent(new byte[3_000_000]);
            var reply = await stack.SendAsync($"PUT http://web/?size=1000000&{form}", body);
            Assert.Equal(("http HTTP/2", "3000000"), (reply.Seen("protocol"), reply.Seen("body")));
            Assert.Equal(EchoReplica.Text(1_000_000), reply.Body);
            Assert.Equal("7", (await stack.AskAsync("HEAD http://web/?size=7"))["content-length"]);
        }
    }
}
