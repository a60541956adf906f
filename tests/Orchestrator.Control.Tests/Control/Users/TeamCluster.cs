using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Orchestrator.Control.Hosting;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

/// <summary>Real servers with a registry, and callers with roles.</summary>
internal sealed class TeamCluster(ServerGroup group, FakeRegistry registry) : IAsyncDisposable
{
    private readonly List<IDisposable> _owned = [];

    public ServerGroup Group => group;

    public FakeRegistry Registry => registry;

    public string Image => registry.Image;

    public ClusterState State => group.Servers.Select(s => s.Store.State).MaxBy(state => state.Revision)!;

    public JsonCaller Owner => field ??= new(group.Channel(Role.Admin, "admin"));

    public JsonCaller Stranger => With(null);

    public int WebPort { get; } = TestPorts.Next();

    public static async Task<TeamCluster> StartAsync(int servers = 1) => new(
        await ServerGroup.StartAsync(servers, new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5))),
        await FakeRegistry.StartAsync());

    public async Task<string> CreateTokenAsync(string role, string name = "ci", long livesMs = 0)
    {
        var grants = role.Split(' ').Select(GrantText.Parse);
        var request = new CreateTokenRequest { Name = name, Grants = { grants }, LivesMs = livesMs };
        return (string)(await Owner.AskAsync("Accounts/CreateToken", request))["token"]!;
    }

    public async Task<JsonCaller> AsAsync(string role) => With(await CreateTokenAsync(role));

    public JsonCaller With(string? token, ControlServer? server = null)
    {
        var addresses = (server is null ? group.Servers : [server]).Select(s => s.ApiAddress).ToList();
        return new(Own(new ServerChannel(addresses, TrustedAuthorities.Parse(State.Cluster!.CaCertificatePem), token)));
    }

    /// <summary>Makes a context as <c>orc cluster context create</c> does.</summary>
    public async Task<(JsonCaller Caller, string Serial)> SignAsync(JsonCaller maker, string name)
    {
        var credentials = await SignContextAsync(maker, name);
        return (new JsonCaller(group.Channel(credentials)), credentials.Certificate.SerialNumber);
    }

    public static async Task<Credentials> SignContextAsync(JsonCaller maker, string name)
    {
        var pending = new PendingCredentials();
        var request = new SignContextRequest
        {
            Name = name, LivesMs = AccountRules.DayMs, CertificateRequest = ByteString.CopyFrom(pending.Request),
        };
        var signed = await maker.AskAsync("ClusterAccess/SignContext", request);
        return pending.Complete((string)signed["certificatePem"]!, (string)signed["caCertificatePem"]!);
    }

    public async Task EnableWebAsync(params string[] proxies)
    {
        var status = await Owner.AskAsync("Api/SetWeb", new WebListener { Port = WebPort, Proxies = { proxies } });
        Assert.Equal("", (string?)status["servers"]![0]!["problem"]);
    }

    public SslClientAuthenticationOptions TrustingTls() => new()
    {
        TargetHost = "127.0.0.1",
        CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
            CustomTrustStore = { X509Certificate2.CreateFromPem(State.Cluster!.CaCertificatePem) },
        },
    };

    public HttpClient Http(string? token) => Own(new HttpClient(
        new SocketsHttpHandler { SslOptions = TrustingTls(), UseProxy = false, MaxResponseDrainSize = 0 })
    {
        BaseAddress = new($"https://127.0.0.1:{WebPort}/v1/"),
        DefaultRequestHeaders = { Authorization = token is null ? null : new("Bearer", token) },
    });

    /// <summary>Makes a project in which $IMAGE is the registry's image.</summary>
    public ComposeProject Project(string stack, string compose) =>
        new() { Stack = stack, Compose = compose, Environment = { ["IMAGE"] = Image } };

    /// <summary>Makes the stack "shop" with the service "web", which has further keys.</summary>
    public ComposeProject Shop(string keys = "", string rest = "") =>
        Project("shop", $"services: {{web: {{image: $IMAGE, {keys}}} }}\n{rest}");

    public async Task<FakeAgent> AddNodeAsync()
    {
        var agent = Own(await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "n1"), "n1"));
        await agent.UntilAsync(message => message.Registered is not null);
        return agent;
    }

    public async Task<IReadOnlyList<AuditRecord>> AuditAsync() =>
        AuditRecords.Parser.ParseJson($"{await Owner.AskAsync("Accounts/ListAudit")}").Records;

    public async ValueTask DisposeAsync()
    {
        _owned.ForEach(owned => owned.Dispose());
        await group.DisposeAsync();
        await registry.DisposeAsync();
    }

    private T Own<T>(T owned)
        where T : IDisposable
    {
        _owned.Add(owned);
        return owned;
    }
}
