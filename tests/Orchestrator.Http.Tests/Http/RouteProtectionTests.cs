using System.Net;
using System.Text;
using CsCheck;
using Orchestrator.Http;
using Orchestrator.Http.Options;
using Orchestrator.Model;
using Orchestrator.Passwords;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Tries to get past the protections in the guide's example.</summary>
public sealed class RouteProtectionTests
{
    private const string App = "http://app.example.com", Wiki = "http://wiki.example.com/page?a";

    private static readonly HttpSettings s_behindProxy = new() { TrustedProxies = [IPNetwork.Parse("127.0.0.0/8")] };

    [Theory, InlineData(1), InlineData(2)]
    public async Task Only_a_trusted_proxy_can_name_an_allowed_client(int version)
    {
        await using var direct = await StartAsync(version);
        await using var proxied = await StartAsync(version, s_behindProxy);
        (RoutedStack Stack, string Clients, int Status)[] cases =
        [
            (direct, "10.1.1.1", 403), (proxied, "10.1.1.1", 200), (proxied, "[fd00::1]:80", 200),
            (proxied, "10.1.1.1, 192.0.2.1", 403), (proxied, "10.1.1.1, nonsense", 403),
        ];
        foreach (var (stack, clients, status) in cases)
            Assert.Equal(status, (await stack.AskAsync($"{App}/metrics", $"X-Forwarded-For: {clients}")).Status);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_rate_limit_survives_new_routes_and_forged_addresses(int version)
    {
        await using var stack = await StartAsync(version);
        var replies = new List<Reply>();
        for (var i = 0; i < 5; i++, await stack.UpdateAsync())
            replies.Add(await stack.AskAsync($"{App}/login", $"X-Forwarded-For: 192.0.2.{i}"));

        Assert.Equal([200, 200, 200, 429, 429], replies.Select(r => r.Status));
        Assert.Matches("^3[0-6][0-9]$", replies[^1]["retry-after"]);
    }

    [Fact]
    public void A_flood_of_clients_neither_grows_the_rate_table_nor_resets_a_limit()
    {
        var table = new RateTable(new() { Requests = 1, PerMs = 60_000, Burst = 1 }, clientsMax: 100);
        bool Passes(IPAddress client, int seconds) => table.Take(client, TimeSpan.FromSeconds(seconds)).Ticks == 0;

        Assert.True(Passes(IPAddress.Parse("2001:db8::1"), 5));
        Assert.Equal(100, Enumerable.Range(1, 5000).Count(i => Passes(new IPAddress(i), 10)));
        Assert.Equal(101, table.Count);
        Assert.False(Passes(IPAddress.Parse("2001:db8::2"), 20));
        Assert.True(Passes(new IPAddress(9999), 70));
        Assert.Equal(1, table.Count);
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_body_is_limited_with_and_without_a_length(int version)
    {
        await using var stack = await StartAsync(version);
        foreach (var hasLength in new[] { true, false })
            foreach (var (size, status) in new[] { (1 << 20, 200), ((1 << 20) + 1, 413), (4 << 20, 413), (0, 200) })
            {
                using var body = new ByteArrayContent(new byte[size]);
                body.Headers.ContentLength = hasLength ? size : null;
                Assert.Equal(status, (await stack.SendAsync($"PUT {App}/upload", body)).Status);
            }
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task A_password_admits_its_user_until_the_secret_changes(int version)
    {
        await using var stack = await StartAsync(version);

        var admitted = await stack.AskAsync($"{App}/admin", RoutedStack.Login, "Remote-User: root");
        var refused = await stack.AskAsync($"{App}/admin", RoutedStack.WrongLogin);

        Assert.Equal(("ops", null), (admitted.Seen("remote-user"), admitted.Seen("authorization")));
        Assert.Equal((401, "Basic realm=\"restricted\""), (refused.Status, refused["www-authenticate"]));
        stack.Node.Secrets["next"] = Encoding.UTF8.GetBytes("other" + RoutedStack.User);
        stack.Services["app"].Http.Single(r => r.Path == "/admin").Options.BasicAuth.Users.Version = "next";
        await stack.UpdateAsync();
        Assert.Equal(401, (await stack.AskAsync($"{App}/admin", RoutedStack.Login)).Status);
    }

    [Theory]
    [InlineData("-apr1", "x")]
    [InlineData("-apr1", "a passw\u00f6rd: that is longer than a digest")]
    [InlineData("-1", "secret")]
    public async Task Hashes_of_openssl_are_accepted(string kind, string password)
    {
        var hash = (await TestCommands.RunAsync("openssl", ["passwd", kind, "-stdin"], input: password)).Succeeded();
        var users = UserTable.ParseForRoute("users", Encoding.UTF8.GetBytes($"ops:{hash}"));
        ValueTask<string?> FindAsync(string login) => new PasswordCheck().FindUserAsync(
            users, $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(login))}", TestIngress.Cancellation);

        Assert.Equal("ops", await FindAsync($"ops:{password}"));
        Assert.Null(await FindAsync("ops:"));
        Assert.Null(await FindAsync($"nobody:{password}"));
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task Only_the_service_for_authentication_names_the_user(int version)
    {
        await using var stack = await StartAsync(version, s_behindProxy);
        string[] forged = ["Remote-User: root", "Remote_User: root", "X-Forwarded-Uri: /public", "X-Original-URL: /"];

        var known = await stack.AskAsync(Wiki, ["Cookie: session=known", "Connection: Remote-User", .. forged]);
        var guest = await stack.AskAsync(Wiki, ["Cookie: session=guest", .. forged]);
        var refused = await stack.AskAsync($"DELETE {Wiki}", forged);

        Assert.Equal(("/page?a", "ops"), (known.Seen("target"), known.Seen("remote-user")));
        Assert.Equal((200, null, null), (guest.Status, guest.Seen("remote-user"), guest.Seen("remote_user")));
        Assert.Equal((302, "https://login.example.com/", "ab"), (refused.Status, refused["location"], refused.Body));
        Assert.Equal(
            ("DELETE", "/page?a", null),
            (refused.Seen("x-forwarded-method"), refused.Seen("x-forwarded-uri"), refused.Seen("x-original-url")));
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task Requests_are_refused_while_the_service_for_authentication_is_down(int version)
    {
        await using var stack = await StartAsync(version);
        var replicas = stack.Services["auth"].Networks[0].Backends;
        Action[] faults =
            [() => replicas[0].Address = TestIngress.Nobody, replicas.Clear, () => stack.Services.Remove("auth")];
        foreach (var fault in faults)
        {
            fault();
            await stack.UpdateAsync();
            Assert.Equal(503, (await stack.AskAsync(Wiki, "Cookie: session=known")).Status);
        }
    }

    [Theory, InlineData(1), InlineData(2)]
    public async Task No_spelling_of_a_protected_path_reaches_the_replica(int version)
    {
        await using var stack = await StartAsync(version);
        string[] before =
        [
            "/", "//", "/./", "/x/../", "/x/%2e%2E/", "/x/..%2f", "/%2f", "/x/..;/", "/;/", "/\\", "/x\\..\\", "/%5c",
            "/x/%252e%252e/", "/x#/../", "/x%2f..%2f", "/upload/../",
        ];
        string[] names = ["admin", "%61dmin", "ADMIN", "%2561dmin"];
        string[] after = ["", "/", "/../x", "%2fx", ";x", "%00", "%20", "%3f", "\\x"];
        foreach (var path in before.SelectMany(_ => names, string.Concat).SelectMany(_ => after, string.Concat))
            Assert.True((await stack.AskAsync(App + path)).Status is 400 or 401, path);
        foreach (var path in new[] { "/administrator", "/a%2Fb", "/a//b", "/.well-known/x", "/a..b?c=/../admin" })
            Assert.Equal(path, (await stack.AskAsync(App + path)).Seen("target"));
    }

    [Fact]
    public async Task A_removed_prefix_leads_to_no_protected_path()
    {
        await using var stack = await RoutedStack.StartAsync(
            """
            services:
              app:
                image: a
                x-orc-http:
                  - { host: app.example.com, port: 80, path: /app, match: prefix, strip_prefix: /app }
                  - { host: app.example.com, port: 80, path: /app/admin, strip_prefix: /app, allow: [10.0.0.0/8] }
                  - { host: app.example.com, port: 80, path: /metrics, allow: [10.0.0.0/8] }
                  - { host: app.example.com, port: 80, allow: [10.0.0.0/8] }
            """, 1);

        foreach (var (path, status) in new[] { ("/appadmin", 400), ("/app/metrics", 400), ("/app/x", 200) })
            Assert.Equal((path, status), (path, (await stack.AskAsync(App + path)).Status));
    }

    [Fact]
    public async Task A_public_route_to_the_same_program_passes_no_forged_user()
    {
        await using var stack = await StartAsync(1);

        var reply = await stack.AskAsync($"{App}/", "Remote-User: root");

        Assert.Equal((200, null), (reply.Status, reply.Seen("remote-user")));
    }

    [Theory]
    [InlineData("Wiki.example.com.:80", "wiki.example.com:80")]
    [InlineData("wiki.example.com:x.public.example.com", "wiki.example.com")]
    public async Task The_service_for_authentication_sees_the_host_of_the_route(string written, string seen)
    {
        await using var stack = await StartAsync(1);
        using var client = await stack.Node.ConnectAsync();

        await client.WriteAsync($"GET / HTTP/1.1\r\nHost: {written}\r\n\r\n");

        var head = await client.ReadHeadAsync();
        Assert.Contains($"x-forwarded-host: {seen}\r\n", head, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public void A_lenient_reading_of_any_path_has_no_dot_segment_and_no_empty_one() =>
        Gen.Int[0, 10].Select(i => @"/ . %2e %2F %25 % \ ; a %ff %20".Split(' ')[i]).Array[0, 12].Seeded().Sample(
            parts => Assert.DoesNotMatch(@"//|/\.\.?(/|$)|\\|;", LoosePath.Read("/" + string.Concat(parts)) ?? ""),
            iter: 5000);

    [Theory]
    [InlineData("/a/b", "/a/b")]
    [InlineData("//a///b/", "/a/b/")]
    [InlineData(@"/a\b", "/a/b")]
    [InlineData("/a;x=1/b", "/a/b")]
    [InlineData("/%2561%2Fb", "/a/b")]
    [InlineData("/.well-known/a", "/.well-known/a")]
    [InlineData("/a/%2e%2e/b", null)]
    [InlineData("/a/..;/b", null)]
    [InlineData("/a%00", null)]
    public void A_lenient_reading_refuses_only_a_path_that_could_lead_elsewhere(string raw, string? read) =>
        Assert.Equal(read, LoosePath.Read(raw));

    [Fact]
    public async Task A_route_with_an_unknown_option_is_closed()
    {
        await using var stack = await StartAsync(1);
        stack.Services["app"].Http[0].Options = RouteOptions.Parser.ParseFrom(new byte[] { 0xf8, 0x7f, 1 });
        await stack.UpdateAsync();

        Assert.Equal(503, (await stack.AskAsync($"{App}/")).Status);
    }

    private static Task<RoutedStack> StartAsync(int version, HttpSettings? settings = null) =>
        RoutedStack.FromGuideAsync("basic_auth:", version, settings);
}
