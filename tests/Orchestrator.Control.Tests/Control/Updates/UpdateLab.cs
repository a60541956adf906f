using System.Net;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Control.Membership;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Orchestrator.Registry;
using Orchestrator.Registry.Hosting;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Control.Users;
using Orchestrator.Transport;
using OciDigest = Orchestrator.Oci.Digest;

namespace Orchestrator.Tests.Control.Updates;

/// <summary>A real server and our real registry. The only worker runs each replica, unless its image is bad.</summary>
internal sealed class UpdateLab : IAsyncDisposable
{
    private const string Quick = "deploy: {update_config: {monitor: 10ms}, rollback_config: {monitor: 10ms}}";

    private readonly ServerGroup _group = new ServerGroup();
    private readonly RegistryClient _client = new RegistryClient(new RegistryOptions());
    private ServerOptions _options = null!;
    private RegistryServer _registry = null!;
    private FakeAgent _agent = null!;

    public TeamCluster Team { get; private set; } = null!;

    /// <summary>A second registry, which counts requests and can fail.</summary>
    public FakeRegistry Counting { get; private set; } = null!;

    public string Address => _registry.Address.Authority;

    public string Bad { get; set; } = "";

    public Service Web => Team.State.Services["shop/web"];

    private static CancellationToken Stop => ServerGroup.Deadline;

    public static async Task<UpdateLab> StartAsync(double pauseS = 0.05)
    {
        var lab = new UpdateLab { Counting = await FakeRegistry.StartAsync() };
        lab.Team = new TeamCluster(lab._group, lab.Counting);
        lab._options = lab._group.Options() with { UpdatePause = TimeSpan.FromSeconds(pauseS) };
        var options = new RegistryServerOptions
        {
            DataDirectory = Path.Combine(lab._group.Root, "registry"), Listen = new IPEndPoint(IPAddress.Loopback, 0),
            FlushDirectory = DurableFile.FlushDirectory,
        };
        lab._registry = await RegistryServer.StartAsync(options, NullLoggerFactory.Instance, null);
        await lab.StartServerAsync();
        return lab;
    }

    public async Task RestartServerAsync()
    {
        _agent.Dispose();
        await _group.StopAsync(_group.Servers[0]);
        await StartServerAsync();
    }

    /// <summary>Pushes an index to the repository "app", and returns its digest.</summary>
    /// <param name="text">Makes the image for amd64 differ from others.</param>
    /// <param name="other">Does the same for an architecture that no node has.</param>
    public async Task<string> PushAsync(string tag, string text, string other = "", string volume = "")
    {
        var image = ImageReference.Parse($"{Address}/app:{tag}");
        var index = OciDocuments.WriteIndex(
            [await PushPartAsync(image, "amd64", text, volume), await PushPartAsync(image, "s390x", other, "")]);
        return $"{await _client.PushManifestAsync(image, index.MediaType, index.Content, Stop)}";
    }

    /// <summary>Applies the service shop/web with further keys, and waits for its rollout.</summary>
    public async Task<string> ApplyAsync(string keys, JsonCaller? caller = null)
    {
        var project = Team.Project("shop", $"services: {{web: {{image: '{Address}/app:1', {Quick}, {keys}}} }}");
        var answer = await (caller ?? Team.Owner).AskAsync("Api/ApplyCompose", project);
        await RunUntilAsync(() => !Web.IsUnderWay());
        return $"{answer["warnings"]}";
    }

    public async Task<IReadOnlyList<ServiceImage>> ListAsync(JsonCaller? caller = null) =>
        ListOutdatedResponse.Parser.ParseJson($"{await (caller ?? Team.Owner).AskAsync("Api/ListOutdated")}").Images;

    /// <summary>Lists the images until the first one has such a plan. This also makes the loop see a push.</summary>
    public Task AwaitPlanAsync(string plan) => Wait.UntilNoErrorAsync(plan, async () =>
        (await ListAsync())[0] is var image && image.Plan.Contains(plan, StringComparison.Ordinal) ? "" : $"{image}");

    public Task AwaitDigestAsync(string digest) =>
        RunUntilAsync(() => Web.Spec.Container.ImageDigest == digest && !Web.IsUnderWay());

    public Task RunUntilAsync(Func<bool> condition) => Wait.UntilAsync(async () =>
    {
        await _agent.HeartbeatAsync();
        await _agent.UntilAsync(message => message.HeartbeatAck is not null);
        foreach (var replica in Team.State.Replicas.Values.Where(r => r.IsLive() && _agent.Assigned.ContainsKey(r.Id)))
            await _agent.ReportAsync(NextStateOf(replica), replica.Id);
        await ListAsync();
        return condition();
    });

    public async ValueTask DisposeAsync()
    {
        _agent.Dispose();
        _client.Dispose();
        await _registry.DisposeAsync();
        await Team.DisposeAsync();
    }

    private ReplicaState NextStateOf(Replica replica)
    {
        if (replica.Desired == DesiredState.DesiredShutdown)
            return ReplicaState.Shutdown;
        return replica.Spec.Container.ImageDigest == Bad ? ReplicaState.Failed : ReplicaState.Running;
    }

    private async Task StartServerAsync()
    {
        await _group.AddAsync(_options);
        await _group.LeaderAsync();
        var held = Team.State.Replicas.Values.Where(replica => replica.IsLive())
            .Select(replica => new SetObservedReport { ReplicaId = replica.Id, Observed = replica.Observed });
        _agent = await FakeAgent.RegisterAsync(_group.Channel(Role.Agent, "n1"), "n1", [.. held]);
        await _agent.UntilAsync(message => message.Registered is not null);
    }

    private async Task<(Platform, OciDigest, long)> PushPartAsync(
        ImageReference image, string architecture, string text, string volume)
    {
        var volumes = volume.Length > 0 ? $"\"{volume}\": {{}}" : "";
        var config = Encoding.UTF8.GetBytes($$"""
            { "architecture": "{{architecture}}", "os": "linux", "rootfs": { "type": "layers", "diff_ids": [] },
              "config": { "User": "{{text}}", "Volumes": { {{volumes}} } } }
            """);
        var blob = new Descriptor
        {
            MediaType = MediaTypes.OciConfig, Digest = OciDigest.Of(config), Size = config.Length,
        };
        await _client.PushBlobAsync(image, blob, () => new MemoryStream(config), null, Stop);
        var manifest = OciDocuments.Write(new Manifest { Config = blob, Layers = [] }).Document;
        await _client.PushManifestAsync(image.WithoutTag(), manifest.MediaType, manifest.Content, Stop);
        return (new Platform("linux", architecture), manifest.Digest, manifest.Content.Length);
    }
}
