using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Access;
using Orchestrator.Control.Audit;
using Orchestrator.Control.Backups;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Doctor;
using Orchestrator.Control.Forges;
using Orchestrator.Control.Images;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Metrics;
using Orchestrator.Control.Networks;
using Orchestrator.Control.Nodes;
using Orchestrator.Control.PreviewCopies;
using Orchestrator.Control.Previews;
using Orchestrator.Control.Rehearsals;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Replicas;
using Orchestrator.Control.Roles;
using Orchestrator.Control.Routes;
using Orchestrator.Control.Secrets;
using Orchestrator.Control.Sources;
using Orchestrator.Control.Stacks;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Trust;
using Orchestrator.Control.Updates;
using Orchestrator.Control.Upgrading;
using Orchestrator.Control.Users;
using Orchestrator.Control.Volumes;
using Orchestrator.Control.Web;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Oci.Registry;
using Orchestrator.Transport;
using Orchestrator.Upgrading;
using Prometheus;

namespace Orchestrator.Control.Hosting;

/// <summary>
/// A server of the control plane. It stores the cluster's state and serves the API. While it is the leader, it also
/// schedules replicas and talks to the agents.
/// </summary>
public sealed class ControlServer : IAsyncDisposable
{
    private static readonly Action<LeaderWork>[] s_leading =
    [
        ReplicaMethods.Lead, NodeMethods.Lead, ImageMethods.Lead, RouteMethods.Lead,
        VolumeMethods.Lead, ForgeMethods.Lead, PreviewCopyLoop.Lead, RehearsalMethods.Lead,
    ];

    private readonly ServerDirectory _directory;
    private readonly ServerSettings _settings;
    private readonly Identity _identity;
    private readonly ReplicatedStore _store;
    private readonly Proposals _proposals;
    private readonly Supervisor _supervisor;
    private readonly Leader _leader;
    private readonly ServerList _servers;
    private readonly Upkeep _upkeep;
    private readonly KeyUpkeep _keyUpkeep;
    private readonly RevocationWatch _revocationWatch;
    private readonly OwnAdmission _admission;
    private readonly LevelUpkeep _levelUpkeep;
    private readonly RegistryClient _registry;
    private readonly ImageLookups _lookups;
    private readonly MachineUpgrade _upgrade;
    private readonly AuditWriter _audit;
    private readonly WebUpkeep _web;
    private readonly Monitoring _monitoring;
    private readonly WebApplication _api;
    private readonly KestrelMetricServer? _metrics;
    private readonly ILogger _logger;
    private readonly bool _showsTokens;
    private readonly CancellationTokenSource _stop = new();
    private SourceMethods? _sources;
    private StackCalls? _stacks;
    private Task _background = Task.CompletedTask;

    private ControlServer(ServerOptions options, ServerDirectory directory, ServerSettings settings, Identity identity, ReplicatedStore store,
        RefusalLog refusals, RevocationCheck revocations, ILoggerFactory loggers)
    {
        (_directory, _settings, _identity, _store, _showsTokens) = (directory, settings, identity, store, options.ShowsTokens);
        var metrics = new ControlMetrics();
        _logger = loggers.CreateLogger("server");
        var time = TimeProvider.System;
        _proposals = new Proposals(store, time, metrics, loggers.CreateLogger("changes"));
        DataKey Key() => directory.DataKey.For(store.State.Cluster);
        DataKey? FindKey() => directory.DataKey.Find(store.State.Cluster);
        _supervisor = SupervisorOf(options, metrics, time);
        _leader = new Leader(
            new LeaderSettings(store, _proposals, options.Heartbeat, time, metrics, FindKey, loggers, _supervisor),
            [.. s_leading, work => StackMethods.Lead(work, _stacks!), work => _sources!.Lead(work),
                work => UpdateMethods.Lead(work, _lookups!),
                work => PreviewMethods.Lead(work, Parts.Leader), work => BackupMethods.Lead(work, Parts.Leader),
                work => _monitoring!.Lead(work)]);
        _servers = new ServerList(store, _proposals, identity, loggers.CreateLogger("membership"));
        _upkeep = new Upkeep(directory, settings, identity, store, time, _logger);
        var calls = new OpenCalls(time);
        _revocationWatch = new RevocationWatch(store, calls, _upkeep);
        _admission = new OwnAdmission(store, identity, _logger);
        _keyUpkeep = new KeyUpkeep(directory.DataKey, identity, store, _proposals, _logger);
        var logins = new RegistryLogins(store, Key, time);
        var registries = new RegistryOptions
        {
            InsecureRegistries = options.InsecureRegistries.ToHashSet(),
            Mirrors = options.RegistryMirrors,
            FindCredentials = logins.FindAsync, LendsLogins = true,
            TrustedRoots = () => identity.Current.Trusted.All,
        };
        _registry = new RegistryClient(registries);
        StateMetrics.AddTo(metrics, store, () => _leader.Current?.Sessions.Count ?? 0);
        StandbyMetrics.AddTo(metrics, store, () => _leader.Current?.Sessions.Standbys());
        CertificateMetrics.AddTo(metrics, () => RouteMethods.List(Parts));
        _metrics = options.Metrics is { } address ? metrics.ServerOn(address) : null;
        var images = new ImageResolver(_registry) { Nodes = () => _leader.Current?.Sessions.Images.Nodes };
        _lookups = new ImageLookups(registries, images.Fetched, options.UpdatePause);
        _upgrade = UpgradeOf(options, store, identity);
        // During the trial of an upgrade, this server may still return to its earlier release. So it must not accept a
        // format level that the earlier release cannot read.
        int Level() => _upgrade.IsInTrial ? Math.Min(store.State.FormatLevel, FormatLevel.Newest) : FormatLevel.Newest;
        var look = new ServerLook(options.DataDirectory, Level, identity, _supervisor);
        var levels = new ServerLevels(identity, Level);
        var info = new ClusterInfo(store, _proposals, levels, identity);
        _levelUpkeep = new LevelUpkeep(_servers, levels, store, _proposals, _logger);
        _audit = new AuditWriter(store, _proposals, identity, time, loggers.CreateLogger("audit"));
        var authorization =
            new Authorization(identity, refusals, revocations, calls, _admission) { Audit = _audit };
        var loginCheck = new LoginCheck(store, calls, _audit, new TokenUses(store, _proposals).Note, time);
        _web = new(store, settings.Member(Id), WebSettingsOf(authorization), Key, options.RunWeb, _logger);
        _monitoring = new(Parts, directory.Root, metrics, loggers.CreateLogger("monitoring"));
        var api = BindMethods(images, registries, logins, look);
        new JoiningEndpoint(store, _proposals, time, refusals, _logger).Bind(api);
        new MembershipEndpoint(store, _proposals, _servers, directory.DataKey, look, info, time)
        {
            Audit = _audit, Web = _web,
        }.Bind(api);
        _api = ApiHost.Build(
            new IPEndPoint(IPAddress.Parse(settings.Listen), settings.ApiPort), identity, store, authorization,
            refusals, loggers, new ApiHandlers(api, loginCheck, new CallGuard(store, loginCheck, _audit)));
    }

    public string Id => _identity.Current.Id;
    public string ApiAddress => _settings.ApiAddress;
    public ReplicatedStore Store => _store;

    /// <summary>The token with which workers join.</summary>
    public string AgentToken => _store.State.Cluster?.AgentToken ?? "";

    /// <summary>
    /// The lines to print for the operator if this start has created a cluster. Empty after other starts.
    /// </summary>
    public IReadOnlyList<string> Welcome { get; private set; } = [];

    /// <summary>Completes with an error when the server can no longer work.</summary>
    public Task Completion => _background;

    /// <summary>
    /// Starts this server. It creates a cluster, joins one, or continues as a member after a restart. Returns when the
    /// server is a member and serves the API.
    /// </summary>
    /// <exception cref="ServerStartException">The server cannot start with these options.</exception>
    public static async Task<ControlServer> StartAsync(ServerOptions options, ILoggerFactory loggers, CancellationToken cancellation)
    {
        var directory = new ServerDirectory(options.DataDirectory);
        try
        {
            return await StartAsync(options, directory, loggers, cancellation);
        }
        catch (Exception e) when (e is IOException or SocketException or InvalidDataException)
        {
            directory.Dispose();
            throw new ServerStartException($"cannot start with {options.DataDirectory}: {e.Message}");
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    private static async Task<ControlServer> StartAsync(
        ServerOptions options, ServerDirectory directory, ILoggerFactory loggers, CancellationToken cancellation)
    {
        var logger = loggers.CreateLogger("server");
        var isMember = directory.HasIdentity && directory.Joining is null;
        var before = ServerSettings.Load(directory.Settings);
        var settings = ServerSettings.Of(options, before);
        if (isMember && before is not null && directory.ContinuesAlone)
            await SurvivingServer.CheckAgainAsync(directory, before, cancellation);
        if (isMember)
            await Moving.PrepareAsync(directory, before, settings, logger, cancellation);
        settings.Save(directory.Settings);
        var enrolment = new Enrolment(directory, settings, logger);
        var identity = await IdentityAsync(options, directory, settings, enrolment, logger, cancellation);
        if (directory.Founding is null && !directory.ContinuesAlone)
            await new Standing(directory, settings, identity).CheckAsync(cancellation);
        var refusals = new RefusalLog(loggers.CreateLogger("refused"), TimeProvider.System);
        var revocations = new RevocationCheck(identity);
        var tls = RaftTls.Of(identity, refusals, revocations);
        var storeOptions = StoreOptions(directory, settings, identity, tls, loggers);
        var store = await ReplicatedStore.OpenAsync(
            storeOptions with { ElectionTimeout = options.ElectionTimeout }, cancellation);
        revocations.Store = store;
        var server = new ControlServer(options, directory, settings, identity, store, refusals, revocations, loggers);
        await server.BeginOrDisposeAsync(enrolment, cancellation);
        return server;
    }

    private async Task BeginOrDisposeAsync(Enrolment enrolment, CancellationToken cancellation)
    {
        try
        {
            await BeginAsync(enrolment, cancellation);
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _background.ContinueWith(_ => { }, CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        using (var limit = new TimeLimit(TimeSpan.FromSeconds(2)))
            await _api.StopAsync(limit.Token);
        await _api.DisposeAsync();
        if (_metrics is not null)
            await _metrics.StopAsync();
        await _monitoring.DisposeAsync();
        await _store.DisposeAsync();
        _servers.Dispose();
        _directory.Dispose();
        _registry.Dispose();
        _lookups.Dispose();
        _upgrade.Dispose();
        _stop.Dispose();
    }

    private static async Task<Identity> IdentityAsync(
        ServerOptions options, ServerDirectory directory, ServerSettings settings, Enrolment enrolment, ILogger logger, CancellationToken cancellation)
    {
        if (directory.HasLostIdentity)
            throw new ServerStartException(
                $"{options.DataDirectory}/server/identity.pem is missing, although this server has joined a cluster "
                + $"before: {ServerDirectory.HowToRestore}");
        if (directory.HasIdentity)
        {
            if (options.Join.Count > 0 && directory.Joining is null)
                logger.LogInformation("--join is ignored, because this server is already in a cluster");
            if (options.Restore is not null && directory.Founding is null)
                logger.LogWarning(
                    "--restore is ignored, because this server has data already; "
                    + "to restore the backup, move {Directory} away",
                    options.DataDirectory);
            return directory.LoadIdentity();
        }
        if (options.Join.Count > 0)
            return await enrolment.GetIdentityAsync(options.Join, options.Token, cancellation);
        var now = TimeProvider.System.GetUtcNow();
        var cluster = directory.Founding ??= options.Restore is { } backup
            ? await Restoring.PrepareAsync(directory, settings, backup, cancellation)
            : Founding.Create(settings, (directory.DataKey.Current ?? directory.DataKey.Make()).Id, now);
        var authority = CertificateAuthority.Of(cluster, Role.Server);
        return directory.SaveIdentity(authority.Issue(Role.Server, cluster.Servers[0].Id, now));
    }

    private ServerParts Parts => new(_store, _proposals, _leader, _directory.DataKey, _identity, TimeProvider.System);

    private MethodBinder BindMethods(
        ImageResolver images, RegistryOptions registries, RegistryLogins logins, ServerLook look)
    {
        var (api, parts, relay) = (new MethodBinder(_store), Parts, new NodeRelay(_store, _leader));
        AccessMethods.Bind(api, parts, _servers);
        BackupMethods.Bind(api, parts, _directory.Store);
        ForgeMethods.Bind(api, parts);
        ImageMethods.Bind(api, parts, images.Fetched);
        NetworkMethods.Bind(api, parts);
        var nodeLogins = new NodeLogins(_store, registries);
        NodeMethods.Bind(api, parts, logins, nodeLogins);
        PreviewMethods.Bind(api, parts);
        RehearsalMethods.Bind(api, parts);
        RelayMethods.Bind(api, parts, relay, nodeLogins);
        ReplicaMethods.Bind(api, parts);
        RouteMethods.Bind(api, parts);
        SecretMethods.Bind(api, parts, registries);
        _stacks = StackMethods.Bind(api, parts, images, relay);
        _sources = new SourceMethods(parts, relay, _stacks);
        _sources.Bind(api);
        UpdateMethods.Bind(api, parts, _lookups);
        UpgradeMethods.Bind(api, parts, _upgrade);
        UserMethods.Bind(api, parts, _audit);
        VolumeMethods.Bind(api, parts);
        WebSwitchMethods.Bind(api, parts);
        new Examination(_store, _leader, look, _identity)
        {
            FindMonitored = _monitoring.Find, FindPresent = _monitoring.FindForAlerts,
        }.Bind(api);
        _monitoring.Bind(api);
        return api;
    }

    private WebSettings WebSettingsOf(Authorization authorization)
    {
        var own = _settings.Listen is "0.0.0.0" or "::" ? IPAddress.Loopback : IPAddress.Parse(_settings.Listen);
        var server = new IPEndPoint(own, _settings.ApiPort);
        return new() { Listen = _settings.Listen, Server = $"{server}", FrontKey = authorization.FrontKey };
    }

    private static MachineUpgrade UpgradeOf(ServerOptions options, ReplicatedStore store, Identity identity) => new(
        new(Path.GetFullPath(options.DataDirectory), options.RestartProgram),
        new OtherServers(store, identity).ReadReleaseAsync)
    {
        Revision = () => store.State.Revision,
        Question = () => new()
        {
            FormatLevel = store.State.FormatLevel, Stacks = { store.State.Stacks.Values.Select(s => s.Spec) },
        },
    };

    private static StoreOptions StoreOptions(
        ServerDirectory directory, ServerSettings settings, Identity identity, StoreTls tls,
        ILoggerFactory loggers) => new()
        {
            Directory = directory.Store,
            ListenAddress = $"{settings.Listen}:{settings.RaftPort}",
            PublicAddress = settings.RaftAddress,
            Bootstrap = directory.Founding is not null,
            Seed = Restoring.Seed(directory),
            IsMember = directory.Founding is null && directory.Joining is null,
            ContinuesAlone = directory.ContinuesAlone,
            Refuses = (peer, state) => state.Cluster is { AbandonedServers: { Count: > 0 } abandoned }
                && CertificateSubject.Of(new X509Certificate2(peer))?.Id is { } id && abandoned.Any(s => s.Id == id),
            MayRaiseOldData = new Standing(directory, settings, identity).MayLeadAsync,
            Tls = tls,
            Loggers = loggers,
            Rejoin = directory.ContinuesAlone ? null : new Rejoining(directory, settings, identity).Steps,
        };

    private Supervisor SupervisorOf(ServerOptions options, ControlMetrics metrics, TimeProvider time)
    {
        void Report(BackgroundLoop loop, Exception error)
        {
            _logger.LogError(error, "loop {Loop} has failed, and begins again", loop.Title);
            metrics.LoopFailed(loop.Name);
        }
        return new Supervisor(time, Report)
        {
            AnnouncesStop = error => error is OperationCanceledException or NotLeaderException,
            Start = options.StartLoop,
        };
    }

    // A server must end if its store has failed, if it is no member any more, or if it would miss a revocation.
    private BackgroundLoop[] Loops() =>
    [
        BackgroundLoop.Vital("leadership", _leader.RunAsync),
        BackgroundLoop.Vital("store", stop => _store.Completion.WaitAsync(stop)),
        BackgroundLoop.Vital(
            "membership", stop => new Standing(_directory, _settings, _identity).RunAsync(_store, stop)),
        BackgroundLoop.Vital("revocations", _revocationWatch.RunAsync),
        new BackgroundLoop("own certificate", _upkeep.RunAsync),
        new BackgroundLoop("data key", _keyUpkeep.RunAsync),
        new BackgroundLoop("format level", _levelUpkeep.RunAsync),
        new BackgroundLoop("audit trail", _audit.RunAsync),
        new BackgroundLoop("HTTP API", _web.RunAsync),
        new BackgroundLoop("admission", _admission.RunAsync),
        new BackgroundLoop("own address", stop => AddressWatch.RunAsync(_settings, _logger, stop)),
        new BackgroundLoop("own record", stop => Moving.KeepRecordAsync(_store, _settings, _identity, _logger, stop)),
    ];

    private async Task BeginAsync(Enrolment enrolment, CancellationToken cancellation)
    {
        await _api.StartAsync(cancellation);
        _metrics?.Start();
        _background = _supervisor.RunAsync(Loops(), _stop.Token);
        if (_directory.Founding is { } cluster)
        {
            await Founding.CommitAsync(_store, _proposals, cluster, cancellation);
            _upkeep.RenewIfDue(cluster);
            _directory.Founding = null;
            DurableFile.Delete(_directory.RestoredSnapshot);
            Welcome = WelcomeTo(cluster);
        }
        if (_directory.ContinuesAlone)
        {
            await Continuing.CommitAsync(_store, _proposals, _settings.Member(Id), cancellation);
            _upkeep.RenewIfDue(_store.State.Cluster!);
            _directory.ContinuesAlone = false;
        }
        if (_directory.Joining is { } addresses)
            await enrolment.BecomeMemberAsync(addresses, _identity, cancellation);
    }

    private IReadOnlyList<string> WelcomeTo(Cluster cluster) =>
    [
        .. _store.State.Cluster is { RestoreId.Length: > 0 } ? RestoredLines(cluster)
            : [$"Cluster {cluster.Id} begins with this server at {ApiAddress}."],
        "",
        .. _showsTokens ? JoinLines(cluster) : ["To add servers and workers: `orc cluster info --tokens` on this machine prints the commands."],
        "",
        $"The administrator's context for orc: {_directory.AdminContext}",
    ];

    private string[] RestoredLines(Cluster cluster) =>
    [
        $"Cluster {cluster.Id} is restored, and continues with this server at {ApiAddress}.",
        .. _store.State.Cluster is { IsDrill: true } or { WaitingStacks.Count: > 0 }
            ? ["Add its machines, and bring the data back with `orc cluster restore`."]
            : new[]
            {
                "If its workers do not know this address, stop their agents, and start each one with:",
                $"  orcd agent --join {ApiAddress}",
            },
        "Tokens, contexts and users rest until you confirm them. `orc token adopt` on this machine lists them.",
    ];

    private string[] JoinLines(Cluster cluster) =>
    [
        "To add a server (two more make it survive the loss of any one):",
        $"  orcd server --join {ApiAddress} --token {cluster.ServerToken}",
        "To add a worker:",
        $"  orcd agent --join {ApiAddress} --token {cluster.AgentToken}",
    ];
}
