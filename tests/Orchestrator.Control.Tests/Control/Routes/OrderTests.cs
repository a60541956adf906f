using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Orchestrator.Backups;
using Orchestrator.Control.Routes;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Routes;

/// <summary>Orders certificates from a real ACME authority.</summary>
[AfterGate]
public sealed class OrderTests
{
    [Fact]
    public async Task A_host_that_proves_itself_gets_a_certificate_and_another_one_the_reason()
    {
        var answers = new ConcurrentDictionary<string, string>();
        await using var host = await ServeAsync(token => Task.FromResult(answers.GetValueOrDefault(token, "")));
        await using var pebble = await Pebble.StartAsync(Port(host));
        using var key = AcmeAccount.CreateKey();
        using var http = CertificateOrders.Client(pebble.RootPem);
        var client = new AcmeClient(http, pebble.Address, new AcmeAccount(key), "ops@example.com", TimeProvider.System);

        using var chain = PemChain.Parse(await client.OrderAsync("shop.example.com", (token, answer) => answers[token] = answer, ServerGroup.Deadline));
        Assert.True(chain.Certificate.MatchesHostname("shop.example.com"));
        Assert.Single(chain.Issuers);

        var refusal = await Assert.ThrowsAsync<AcmeException>(() => client.OrderAsync("other.example.com", (_, _) => { }, ServerGroup.Deadline));
        Assert.Contains("key authorization", refusal.Message, StringComparison.OrdinalIgnoreCase);
    }

    [Fact]
    public async Task The_leader_orders_for_a_route_and_agents_answer_the_authority_and_get_the_certificate()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var agent = new Dispatcher.DispatcherClient(group.Channel(Role.Agent, "n1"));
        await using var node = await ServeAsync(async token => (await agent.GetChallengeAsync(new() { Token = token }, cancellationToken: ServerGroup.Deadline)).Answer);
        await using var pebble = await Pebble.StartAsync(Port(node));
        var api = new ApiClient(group.Channel(Role.Admin));
        await api.UpdateClusterAsync(new() { Update = new() { AcmeDirectory = pebble.Address, AcmeRootPem = pebble.RootPem } }, cancellationToken: ServerGroup.Deadline);

        await api.ApplyStackAsync(new() { Spec = Stack("shop", "shop.example.com") }, cancellationToken: ServerGroup.Deadline);

        var version = (await UntilAsync(group, "shop/web", s => s.Certificates.Count > 0)).Certificates["shop.example.com"];
        var certificate = Assert.Single((await agent.GetCertificatesAsync(new() { Versions = { version } }, cancellationToken: ServerGroup.Deadline)).Secrets);
        using var chain = PemChain.Parse(Encoding.UTF8.GetString(certificate.Content.Span));
        Assert.True(chain.Certificate.MatchesHostname("shop.example.com"));
        // The certificate of a host stays for the next service with its route. No node gets the account's key.
        await api.RemoveStackAsync(new() { Name = "shop" }, cancellationToken: ServerGroup.Deadline);
        await api.ApplyStackAsync(new() { Spec = Stack("next", "shop.example.com") }, cancellationToken: ServerGroup.Deadline);
        Assert.Equal(version, group.Servers[0].Store.State.Services["next/web"].Certificates["shop.example.com"]);
        var account = group.Servers[0].Store.State.Secrets.Values.Single(s => s.Name == "acme-account").Version;
        Assert.Empty((await agent.GetCertificatesAsync(new() { Versions = { account } }, cancellationToken: ServerGroup.Deadline)).Secrets);
    }

    [Fact]
    public async Task The_order_waits_until_each_node_has_confirmed_the_route()
    {
        await using var group = await ServerGroup.StartAsync(1);
        using var slow = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), "n1");
        await slow.UntilAsync(m => m.Assignments is not null);
        await using var node = await ServeAsync(new Dispatcher.DispatcherClient(group.Channel(Role.Agent, "n1")));
        await using var pebble = await Pebble.StartAsync(Port(node));
        var api = new ApiClient(group.Channel(Role.Admin));
        await ChooseAsync(api, pebble.Address, pebble.RootPem);
        await ApplyAsync(api);

        // No event shows that nothing is ordered, so the node stays slow for several passes of the leader.
        await Task.Delay(CertificateOrders.Period * 3, ServerGroup.Deadline);
        Assert.Empty(group.Servers[0].Store.State.Secrets);

        await slow.UntilAsync(_ => group.Servers[0].Store.State.Services["shop/web"].Certificates.Count > 0);
    }

    [Fact]
    public async Task All_certificates_are_ordered_again_when_another_authority_is_chosen()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var agent = new Dispatcher.DispatcherClient(group.Channel(Role.Agent, "n1"));
        await using var node = await ServeAsync(agent);
        await using var first = await Pebble.StartAsync(Port(node));
        await using var second = await Pebble.StartAsync(Port(node));
        var api = new ApiClient(group.Channel(Role.Admin));
        await ChooseAsync(api, first.Address, first.RootPem);
        await ApplyAsync(api);
        var old = (await UntilAsync(group, "shop/web", s => s.Certificates.Count > 0)).Certificates["shop.example.com"];

        // Certificates of earlier versions have no label that names their authority.
        var content = await ContentAsync(agent, old);
        await api.CreateSecretAsync(new() { Name = "acme.shop.example.com", Content = content, Replace = true },
            cancellationToken: ServerGroup.Deadline);
        await UntilAsync(group, s => s.Secrets[old].Labels.Count > 0);

        await ChooseAsync(api, second.Address, second.RootPem);

        var service = await UntilAsync(group, "shop/web", s => s.Certificates["shop.example.com"] != old);
        var renewed = service.Certificates["shop.example.com"];
        Assert.Equal(second.Address, group.Servers[0].Store.State.Secrets[renewed].Labels["acme-directory"]);

        // This address is not an ACME authority. After the right one is set again, the error disappears.
        await ChooseAsync(api, $"{node.Urls.Single()}/dir", "");
        Assert.Contains("is not an ACME directory", await TroubleAsync(api), StringComparison.Ordinal);
        await ChooseAsync(api, second.Address, second.RootPem);
        await Wait.UntilAsync(async () => await TroublesAsync(api) is []);
    }

    [Fact]
    public async Task An_authority_for_customers_is_shown_the_key_of_the_customer()
    {
        const string key = "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W";
        await using var group = await ServerGroup.StartAsync(1);
        var agent = new Dispatcher.DispatcherClient(group.Channel(Role.Agent, "n1"));
        await using var node = await ServeAsync(agent);
        await using var pebble = await Pebble.StartAsync(Port(node), key);
        var api = new ApiClient(group.Channel(Role.Admin));
        await ChooseAsync(api, pebble.Address, pebble.RootPem);
        await ApplyAsync(api);
        Assert.Contains("set acme-eab", await TroubleAsync(api), StringComparison.Ordinal);

        // A new key starts the next attempt at once, without the back-off after the failed one.
        await BindAsync(api, "customer", key);

        await UntilAsync(group, "shop/web", s => s.Certificates.Count > 0);
        Assert.DoesNotContain(key, group.Servers[0].Store.State.ToSnapshot().ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_account_stays_when_the_key_that_it_was_bound_with_has_expired()
    {
        var answers = new ConcurrentDictionary<string, string>();
        await using var host = await ServeAsync(token => Task.FromResult(answers.GetValueOrDefault(token, "")));
        await using var pebble = await Pebble.StartAsync(Port(host), "c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0");
        using var http = CertificateOrders.Client(pebble.RootPem);
        using var account = AcmeAccount.CreateKey();
        using var stranger = AcmeAccount.CreateKey();
        Task<string> OrderAsync(System.Security.Cryptography.ECDsa key, string bindingKey) =>
            new AcmeClient(http, pebble.Address, new AcmeAccount(key), "", TimeProvider.System, Binding(bindingKey))
                .OrderAsync("shop.example.com", (token, answer) => answers[token] = answer, ServerGroup.Deadline);

        await OrderAsync(account, "c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0");
        await OrderAsync(account, "b3RoZXJvdGhlcm90aGVyb3RoZXI=");

        await Assert.ThrowsAsync<AcmeException>(() => OrderAsync(stranger, "b3RoZXJvdGhlcm90aGVyb3RoZXI="));
        Assert.DoesNotContain("!!", Assert.Throws<AcmeException>(() => Binding("not a key!!")).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_is_renewed_when_its_authority_says_so()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var agent = new Dispatcher.DispatcherClient(group.Channel(Role.Agent, "n1"));
        await using var node = await ServeAsync(agent);
        await using var pebble = await Pebble.StartAsync(Port(node), life: TimeSpan.FromMinutes(3));
        await using var authority = await RenewingAuthority.StartAsync(pebble, TimeSpan.FromHours(-1));
        var api = new ApiClient(group.Channel(Role.Admin));
        await ChooseAsync(api, authority.Address, pebble.RootPem);
        await ApplyAsync(api);
        var old = (await UntilAsync(group, "shop/web", s => s.Certificates.Count > 0)).Certificates["shop.example.com"];
        var content = await ContentAsync(agent, old);

        await UntilAsync(group, "shop/web", s => s.Certificates["shop.example.com"] != old);

        using var chain = PemChain.Parse(content.ToStringUtf8());
        Assert.Equal(RenewalInfo.IdOf(chain.Certificate), authority.Asked.First());
    }

    [Fact]
    public async Task Why_a_certificate_does_not_come_is_said_with_the_service()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        await api.UpdateClusterAsync(new() { Update = new() { AcmeDirectory = "http://127.0.0.1:1/dir" } }, cancellationToken: ServerGroup.Deadline);
        await api.ApplyStackAsync(new() { Spec = Stack("shop", "shop.example.com") }, cancellationToken: ServerGroup.Deadline);
        Assert.Matches("^no certificate for shop.example.com: .*refused.*; next attempt at ..:..:.. UTC$",
            await TroubleAsync(api));
    }

    [Fact]
    public async Task The_next_order_waits_as_the_authority_demands_and_the_doctor_reports_it()
    {
        var until = DateTimeOffset.UtcNow.Date.AddDays(3).AddHours(12);
        await using var group = await ServerGroup.StartAsync(1);
        await using var authority = await ListenAsync(context =>
        {
            (context.Response.StatusCode, context.Response.Headers.RetryAfter) = (429, $"{until:R}");
            return context.Response.WriteAsync("""{"type": "rateLimited", "detail": "too many"}""");
        });
        var api = new ApiClient(group.Channel(Role.Admin));
        await ChooseAsync(api, authority.Urls.Single(), "");
        await ApplyAsync(api);

        Assert.Matches($"too many; next attempt at .* on {until:yyyy-MM-dd}$", await TroubleAsync(api));
        var report = await api.ExamineAsync(new(), cancellationToken: ServerGroup.Deadline);
        Assert.Contains(report.Findings, f => f.Subject == "certificate" && f.Problem.Contains("too many"));
    }

    private static async Task ChooseAsync(ApiClient api, string directory, string root) => await api.UpdateClusterAsync(
        new() { Update = new() { AcmeDirectory = directory, AcmeRootPem = root } },
        cancellationToken: ServerGroup.Deadline);

    private static async Task ApplyAsync(ApiClient api) => await api.ApplyStackAsync(
        new() { Spec = Stack("shop", "shop.example.com") }, cancellationToken: ServerGroup.Deadline);

    private static async Task<ByteString> ContentAsync(Dispatcher.DispatcherClient agent, string version)
    {
        var request = new GetCertificatesRequest { Versions = { version } };
        return (await agent.GetCertificatesAsync(request, cancellationToken: ServerGroup.Deadline)).Secrets[0].Content;
    }

    private static async Task<string> TroubleAsync(ApiClient api)
    {
        IReadOnlyList<string> troubles = [];
        await Wait.UntilAsync(async () => (troubles = await TroublesAsync(api)).Count == 1);
        return troubles[0];
    }

    private static async Task<IReadOnlyList<string>> TroublesAsync(ApiClient api) =>
        [.. (await api.ListServicesAsync(new(), cancellationToken: ServerGroup.Deadline)).Services.Single().Troubles];

    private static async Task BindAsync(ApiClient api, string id, string key) => await api.CreateSecretAsync(
        new()
        {
            Name = AcmeSettings.BindingName,
            Content = ByteString.CopyFromUtf8(key),
            Replace = true,
            Labels = { [AcmeSettings.BindingId] = id },
        },
        cancellationToken: ServerGroup.Deadline);

    private static AcmeBinding Binding(string key)
    {
        var sealing = DataKey.Create();
        var secret =
            sealing.Seal(SecretKind.Secret, "", AcmeSettings.BindingName, Encoding.UTF8.GetBytes(key), template: false);
        secret.Labels[AcmeSettings.BindingId] = "customer";
        return AcmeBinding.Open(secret, sealing);
    }

    private static StackSpec Stack(string name, string host) => Specs.Stack(name, Specs.Service("web").With(s =>
    {
        s.Container.PullPolicy = "never";
        s.Http.Add(new HttpRoute { Host = host, Path = "/", Port = 80, Ordered = true });
    }));

    private static async Task<Service> UntilAsync(ServerGroup group, string id, Func<Service, bool> condition) =>
        (await UntilAsync(group, s => condition(s.Services[id]))).Services[id];

    private static async Task<ClusterState> UntilAsync(ServerGroup group, Func<ClusterState, bool> condition)
    {
        var state = ClusterState.Empty;
        await Wait.UntilAsync(() => condition(state = group.Servers[0].Store.State));
        return state;
    }

    /// <summary>Starts a server that answers the authority's challenges, as port 80 of a node does.</summary>
    private static Task<WebApplication> ServeAsync(Dispatcher.DispatcherClient agent) => ServeAsync(async token =>
        (await agent.GetChallengeAsync(new() { Token = token }, cancellationToken: ServerGroup.Deadline)).Answer);

    /// <summary>Starts a server that answers the authority's challenges for all hosts.</summary>
    private static Task<WebApplication> ServeAsync(Func<string, Task<string>> answer) => ListenAsync(async context =>
        await context.Response.WriteAsync(await answer(context.Request.Path.Value!.Split('/')[^1])));

    private static async Task<WebApplication> ListenAsync(RequestDelegate answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        app.Run(answer);
        await app.StartAsync(ServerGroup.Deadline);
        return app;
    }

    private static int Port(WebApplication server) => new Uri(server.Urls.Single()).Port;
}
