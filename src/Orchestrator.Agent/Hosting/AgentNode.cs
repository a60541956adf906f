using System.Net.Quic;
using Microsoft.Extensions.Logging;
using Orchestrator.Agent.Docker;
using Orchestrator.Agent.Doctor;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Agent.History;
using Orchestrator.Agent.Images;
using Orchestrator.Agent.LocalApi;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Nfs;
using Orchestrator.Agent.ProjectFiles;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Routes;
using Orchestrator.Agent.Session;
using Orchestrator.Agent.Sleeping;
using Orchestrator.Agent.Sources;
using Orchestrator.Agent.Standbys;
using Orchestrator.Agent.Trust;
using Orchestrator.Agent.Volumes;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Networks;
using Orchestrator.Engine.Volumes;
using Orchestrator.Execution;
using Orchestrator.Http.Serving;
using Orchestrator.Linux;
using Orchestrator.Local;
using Orchestrator.Local.Builds;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Oci.Registry;
using Orchestrator.Oci.Sharing;
using Orchestrator.Transport;
using Orchestrator.Upgrading;

namespace Orchestrator.Agent.Hosting;

/// <summary>
/// Runs the agent, which connects this machine's container engine to the cluster. Containers and virtual IPs continue
/// to work after the agent has ended.
/// </summary>
public sealed class AgentNode(AgentOptions options, ILoggerFactory loggers)
{
    private static readonly TimeSpan s_farewell = TimeSpan.FromSeconds(1);

    private readonly ImageCleaning _cleaning =
        new ImageCleaning(Path.Combine(options.DataDirectory, "images"), loggers.CreateLogger<AgentNode>());
    private readonly AgentLoops _loops = new AgentLoops(options.Time, loggers.CreateLogger<AgentNode>());
    private SurroundingsLook _surroundings = null!;
    private StandbyNode _standby = null!;
    private NfsLinks _nfs = null!;
    private ServingNode _serving = null!;
    private SleepWatch _sleep = null!;
    private ListenerWait _listeners = null!;
    private TrialLoop _trials = null!;
    private volatile OrderlyStop? _orderlyStop;

    /// <exception cref="JoinException">The cluster refused the node, the node has neither joined nor a token, or
    /// another agent uses the data directory.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // The parts run on during an orderly stop, because they must still send the last changes of volumes.
        using var ending = new CancellationTokenSource();
        var running = RunPartsAsync(ending.Token);
        await running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!running.IsCompleted)
        {
            await Task.WhenAny(running, _orderlyStop?.RunAsync(options.IsShuttingDown) ?? Task.CompletedTask);
            await ending.CancelAsync();
        }
        await running;
    }

    private async Task RunPartsAsync(CancellationToken cancellationToken)
    {
        var logger = loggers.CreateLogger<AgentNode>();
        using var directory = DataDirectoryLock.Take(options);
        var membership = await NodeMembership.OpenAsync(options, logger, cancellationToken);
        options = options with { Address = options.Address ?? NodeAddress.Choose(membership.Servers) };
        using var host = new NetnsThread();
        using var engine = await ContainerEngine.OpenAsync(OptionsForEngine());
        await (_surroundings = new(() => membership.Servers)).LookAsync(cancellationToken);
        using var servers = new ServerChannel(membership.Servers, membership.Identity);
        var dispatcher = new Dispatcher.DispatcherClient(servers);
        var logins = new ClusterLogins(dispatcher, options.Time, logger);
        var registries = OptionsForPulls(logins, membership);
        using var registry = new RegistryClient(registries);
        using var reports = new ObservedReports();
        using var images = OpenImages(registry, servers, reports, logger);
        var credentials = CredentialsForSharing();
        await using var kept = await RegistryNode.StartAsync(
            OptionsForRegistry(images, servers, reports, credentials, logger), loggers);
        await using var sharing = StartSharing(images, credentials, logger);
        using var networks = new NodeNetworks(new NetworkOptions(options.DataDirectory, options.RunDirectory), host);
        await networks.PrepareTunnelAsync(cancellationToken);
        await using var dns = new DnsServer(networks, host, loggers.CreateLogger<DnsServer>());
        using var challenges = new Challenges(dispatcher);
        await using var http = IngressOf(dispatcher, challenges, logger);
        await using var ipv6 = new Ipv6Ports(host, a => networks.Ipv6.ToIpv4(a) is not null, loggers.CreateLogger<Ipv6Ports>());
        using var table = new EndpointTable(networks, host) { IsOwn = l => http.IsOpen(l.IsUdp, l.Port) || l.Port == ipv6.RelayPort };
        using var dataPlane = new DataPlane(Path.Combine(options.DataDirectory, "dataplane"), options.DataAddress ?? options.Address!, networks, table, dns, http, ipv6)
        {
            GuestsChanged = reports.Nudge, DataPort = options.DataPort, Servers = () => _surroundings.Servers,
            Mtu = NodeAddress.MtuOf(options.DataAddress ?? options.Address!, membership.Servers),
            BridgeSubnet = options.Docker.BridgeSubnet,
            FullTunnel = new FullTunnel(options.ImagePort, options.IsOutboundOnly, Relay: 0),
        };
        await using var metrics = MetricsOf(http, dataPlane, logger);
        engine.LogDrivers.Lost += _loops.CountLostLines;
        var lease = new NodeLease(options.Time.NowMs, engine.Renew) { RenewOne = engine.Renew };
        await using var docker = new DockerFront(options, membership, dispatcher, logger);
        var secrets = SecretFilesOf(dispatcher, membership);
        using var files = DeliveriesOf(engine, kept);
        using var logs = OpenLogArchive(logger);
        using var around = SurroundingsOf(engine, images, dataPlane, secrets, files, reports, lease, logs, docker);
        var replicas = CreateReplicaTable(around, cancellationToken);
        using var local = new LocalTable(new LocalSurroundings(
            Path.Combine(options.DataDirectory, "local"), engine, images, dataPlane, host,
            loggers.CreateLogger<LocalTable>(), cancellationToken)
        { ProvideSockets = docker.Sockets.ProvideToLocal });
        await RecoverAsync(around, replicas, local, dataPlane, logger);
        ResumeSharedVolumes(around, replicas, cancellationToken);
        var listed = new ReplicaList(replicas, membership.Identity.Current.Id, options.Hostname);
        using var builder = await OpenBuilderAsync(images, engine, dataPlane);
        var machine = new MachineUseCases(
            local, listed.WithContainers, registries, options.Time, kept.Images, builder.Cache);
        await docker.StartAsync(machine, builder);
        await using var sources = SourcesOf(servers, membership, logger);
        using var copies = new LogCopies(logs);
        await using var socket = await EngineSocket.StartAsync(
            options.RunDirectory, machine, builder, listed, new(files, kept),
            new(replicas, engine, logs, http, options) { Copies = copies }, new NodeGitEndpoint(sources), loggers);
        var pulls = new ImagePulls(around.PullAsync, reports, options.Time, logger, cancellationToken);
        _standby = new(StandbyPartsOf(around, membership), reports.Nudge);
        WatchSleep(http, table, dataPlane, replicas, around, reports);
        var meter = new UsageMeter(replicas, engine, () => http.Passed, options.Time);
        var node = BackgroundLoop.Vital("node", stop => ServeAsync(
            membership, servers, meter, engine, replicas, pulls, dataPlane, new ImageReports(images, sharing),
            reports, lease, around, kept, machine, logger, stop));
        StartCleaning(local, replicas, listed, pulls.Awaited, kept, builder);
        BackgroundLoop[] loops = [EventsOf(around, local, listed), .. OfDisk(dispatcher, images, logs, logger), node];
        await EndAsync(await Task.WhenAny(_loops.RunAsync(loops, cancellationToken)), dispatcher, cancellationToken);
    }

    private static BackgroundLoop EventsOf(ReplicaSurroundings around, LocalTable local, ReplicaList listed) =>
        new BackgroundLoop("events", stop => around.Events.RunAsync(local.Around.Events, listed.WithContainers, stop));

    private BackgroundLoop[] OfDisk(
        Dispatcher.DispatcherClient servers, ImageStore images, LogArchive logs, ILogger logger) =>
    [
        new BackgroundLoop("cleaning of images", stop => _cleaning.RunAsync(servers, stop)),
        new BackgroundLoop("repair of images", stop => ImageRepair.RunAsync(images, options.Time, logger, stop)),
        new BackgroundLoop("archive of logs", logs.RunAsync),
    ];

    private AgentMetrics MetricsOf(Ingress http, DataPlane dataPlane, ILogger logger) => new AgentMetrics(
        options.Metrics,
        async () => await _loops.AddMetricsAsync(
            await dataPlane.Egress.Refusals.AddMetricsAsync(await http.MetricsAsync())),
        logger);

    private void WatchSleep(
        Ingress http, EndpointTable table, DataPlane dataPlane, ReplicaTable replicas, ReplicaSurroundings around,
        ObservedReports reports)
    {
        var use = new UseSearch(http, table, dataPlane, replicas, around, options.Time);
        _sleep = new SleepWatch(use, reports.Nudge, options.Time, around.Logger);
        _listeners = new ListenerWait(dataPlane, replicas, around, options.Time);
        http.Wanted = _sleep.Want;
    }

    private ReplicaTable CreateReplicaTable(ReplicaSurroundings around, CancellationToken stop)
    {
        var replicas = new ReplicaTable(around, options.Time, stop);
        around.Owners.Replicas = () => replicas.All;
        around.Shared.Find = id => replicas.FindRunner(id) is { } runner ? (runner.Assignment, runner.GoesOn) : null;
        return replicas;
    }

    private void ResumeSharedVolumes(ReplicaSurroundings around, ReplicaTable replicas, CancellationToken stop)
    {
        var directory = Path.Combine(options.RunDirectory, "nfs", "servers");
        var parts = new NfsParts(directory, options.Hostname, around.Engine, _nfs, options.Time, around.Logger)
        {
            Pull = around.PullAsync, LeaseFromMs = around.Lease.FindStartFor,
        };
        (_serving = new ServingNode(parts, stop)).Recover();
        foreach (var replica in replicas.All)
            around.Shared.Watch(replica.Assignment);
    }

    private StandbyParts StandbyPartsOf(ReplicaSurroundings around, NodeMembership membership)
    {
        var lease = around.Lease;
        return new StandbyParts(around.Engine, options.Time, around.Logger)
        {
            Identity = () => membership.Identity.Current, Now = lease.Pauses.Now, Pull = around.PullAsync,
            Grants = new LeaseGrants(lease.Pauses.Now, () => lease.UnconfirmedMs),
            Extend = lease.Extend, IsLed = () => lease.IsLed,
        };
    }

    private OrderlyStop OrderlyStopOf(
        AgentProcess process, ServerChannel servers, ReplicaTable replicas, NodeLease lease, Ingress http,
        ILogger logger)
    {
        var dispatcher = new Dispatcher.DispatcherClient(servers);
        async Task AnnounceAsync(PlannedStop stop, CancellationToken limit) =>
            await dispatcher.AnnounceNodeStopAsync(process.Announce(stop), cancellationToken: limit);
        return new OrderlyStop(_standby, replicas, lease, AnnounceAsync, options.Time, logger)
        {
            LeaveBalancers = http.BeginShutdown, Serving = _serving,
        };
    }

    private Ingress IngressOf(Dispatcher.DispatcherClient dispatcher, Challenges challenges, ILogger logger)
    {
        var certificates = new CertificateFiles(Path.Combine(options.RunDirectory, "certificates"), dispatcher);
        var directory = Path.Combine(options.RunDirectory, "http");
        return new(directory, LauncherForHttp(), certificates.GetAsync, challenges.AnswerAsync, new OpenPorts(), logger)
        {
            CertificatesNamed = certificates.RemoveOthers,
        };
    }

    private SecretFiles SecretFilesOf(Dispatcher.DispatcherClient dispatcher, NodeMembership membership) => new(
        Path.Combine(options.RunDirectory, "secrets"), dispatcher, membership.Identity.Current.Id, options.Hostname,
        options.Time);

    private SharingCredentials CredentialsForSharing() =>
        new SharingCredentials(Path.Combine(options.RunDirectory, "images"), SharingProcess.User, options.Time);

    private SourceNode SourcesOf(ServerChannel servers, NodeMembership membership, ILogger logger) => new SourceNode(
        new SourceOptions(options.DataDirectory, options.RunDirectory, options.CgroupParent, options.Hostname)
        {
            Servers = () => servers.Addresses, Authorities = () => membership.Identity.Current.Trusted.ToPem(),
        },
        logger);

    private LogArchive OpenLogArchive(ILogger logger) =>
        new(Path.Combine(options.DataDirectory, "log-history"), options.LogHistory, options.LogHistoryBytes, logger);

    private FileDeliveries DeliveriesOf(ContainerEngine engine, RegistryNode registry) => new(
        Path.Combine(options.RunDirectory, "project-files"),
        new DeliveredPaths(Path.Combine(options.DataDirectory, "delivered"), engine.Volumes.Paths),
        new SentDirectories(Path.Combine(options.DataDirectory, "delivered"), engine.Volumes),
        registry.ReadAsync);

    private ReplicaSurroundings SurroundingsOf(
        ContainerEngine engine, ImageStore images, DataPlane dataPlane, SecretFiles secrets, FileDeliveries files,
        ObservedReports reports, NodeLease lease, LogArchive logs, DockerFront docker) =>
        new(
            Path.Combine(options.DataDirectory, "replicas"), engine, images, dataPlane, secrets, files, reports,
            loggers.CreateLogger<AgentNode>())
        {
            Sockets = docker.Sockets,
            Shared = new ReplicaMounts(
                Path.Combine(options.RunDirectory, "nfs", "mounts"), _nfs = new NfsLinks(dataPlane), options.Time),
            Lease = lease,
            Time = options.Time,
            KeepLog = (replica, directory) => logs.Keep(ReplicaLog.Of(replica, directory)),
            Hostname = options.Hostname,
            Owners = new(engine, new(Path.Combine(options.RunDirectory, "shm")), options.Time),
        };

    // If this process cannot lower its own score, the containers get a higher one. The kernel then also kills them
    // first.
    private EngineOptions OptionsForEngine() =>
        new(options.DataDirectory, options.RunDirectory, options.RuntimePath, options.CgroupParent)
        {
            MemoryBytes = Machine.Ceiling(options, MachineMemory.ReadBytes()),
            PoolBytes = options.PoolBytes,
            OomScore = OomScore.TryProtect() ? 0 : OomScores.Raised,
        };

    private IngressLauncher LauncherForHttp() =>
        new(Path.Combine(options.DataDirectory, "http"), options.CgroupParent, options.HttpSettings)
        {
            OpensPorts = QuicListener.IsSupported,
        };

    private RegistryOptions OptionsForPulls(ClusterLogins logins, NodeMembership membership) => new()
    {
        InsecureRegistries = options.InsecureRegistries,
        Mirrors = options.RegistryMirrors,
        FindCredentials = logins.FindAsync, LendsLogins = true,
        // Nodes serve the cluster's own image registry. Their certificates are signed by the cluster's CA, so trust
        // that CA.
        TrustedRoots = () => membership.Identity.Current.Trusted.All,
    };

    private async Task ServeAsync(
        NodeMembership membership, ServerChannel servers, UsageMeter meter, ContainerEngine engine, ReplicaTable replicas, ImagePulls pulls, DataPlane dataPlane,
        ImageReports images, ObservedReports reports, NodeLease lease, ReplicaSurroundings around,
        RegistryNode registry, MachineUseCases machine, ILogger logger, CancellationToken cancellationToken)
    {
        _surroundings.Bridges = dataPlane.Bridges;
        var disks = new DiskWatch(options.DataDirectory, engine.Volumes, replicas);
        var examiner = new NodeExaminer(options, membership.Identity.Current.Id, dataPlane.Networks, disks)
        {
            RoutePorts = dataPlane.Publisher.FindRoutePorts,
        };
        using var upgrade = UpgradeOf(engine, servers);
        using var relay = new EngineRelay(Path.Combine(options.RunDirectory, EngineSocket.FileName));
        var streams = new StreamServer(
            new Dispatcher.DispatcherClient(servers), replicas, engine, examiner, dataPlane, logger, cancellationToken)
        {
            Upgrade = upgrade,
            Relay = relay, Listeners = _listeners,
            Machine = machine,
        };
        var data = new NodeData(
            engine.Volumes,
            () => around.Paths.Kinds.Where(path => path.Value == PathKind.PathChangedFile).Select(p => p.Key),
            () => _standby.WantsRoom, options.Time, logger);
        var node = new SessionNode(options, membership, servers, dataPlane, streams, meter, disks, images, logger)
        {
            Registry = registry,
            Engine = engine,
            Paths = around.Paths, Unnamed = around.Unnamed,
            Standby = _standby, Serving = _serving,
            Data = data, Sleepers = _sleep, Loops = _loops.Supervisor,
            Process = new AgentProcess(membership.Directory),
            Surroundings = _surroundings, Relays = new RelayWatch(dataPlane, options.Time, logger),
            Peers = new PeerWatch(
                dataPlane.FindPeerPaths, TunnelPing.AnswersAsync, dataPlane.Publisher.AvoidAsync, logger),
            Firewall = new FirewallWatch(dataPlane.Networks, options.Time),
            Writes = DiskProbe.Of(options.DataDirectory, new NodeWrites(engine.ListProcesses), options.Time),
            Authority = new(
                membership.Identity, servers, registry.RenewCertificateAsync, options.Time, logger, cancellationToken),
        };
        var session = new SessionLoop(
            new Dispatcher.DispatcherClient(servers), node, replicas, pulls, reports, lease, options.Time,
            Random.Shared, logger);
        _orderlyStop = OrderlyStopOf(node.Process, servers, replicas, lease, dataPlane.Http, logger);
        await _trials.AwaitFirstAsync();
        var tunnel = Path.Combine(RegistryDirectory, PeerPaths.TunnelSocket);
        var doubtful = new DoubtfulReplicas(replicas, lease.Pauses, engine, options.Time, logger);
        // The session fails only if the cluster refuses this node. The other three keep replicas from running twice.
        BackgroundLoop[] vital =
        [
            BackgroundLoop.Vital("session", session.RunAsync),
            BackgroundLoop.Vital("fencing", new Fencing(replicas, lease, options.Time).RunAsync),
            BackgroundLoop.Vital("pauses of the machine", doubtful.RunAsync),
            BackgroundLoop.Vital("standbys", stop => _standby.RunAsync(tunnel, SharingProcess.User, stop)),
        ];
        var renewal = new CertificateRenewal(membership.Identity, servers, options.Time);
        await _loops.RunAsync([.. vital, .. LoopsOf(node, dataPlane, disks, renewal, logger)], cancellationToken);
    }

    private BackgroundLoop[] LoopsOf(
        SessionNode node, DataPlane dataPlane, DiskWatch disks, CertificateRenewal renewal, ILogger logger) =>
    [
        new BackgroundLoop("trials of isolation", _trials.RunAsync),
        new BackgroundLoop("mending of networks", stop => Mending.RunAsync(dataPlane, logger, stop)),
        new BackgroundLoop("relays", node.Relays.RunAsync),
        new BackgroundLoop("peers", stop => node.Peers.RunAsync(options.Time, stop)),
        new BackgroundLoop("firewall", node.Firewall.RunAsync),
        new BackgroundLoop("writes to the disk", node.Writes.RunAsync),
        new BackgroundLoop("sleep", _sleep.RunAsync),
        new BackgroundLoop("disks", disks.RunAsync),
        new BackgroundLoop("data of volumes", node.Data.RunAsync),
        new BackgroundLoop("surroundings", _surroundings.RunAsync),
        new BackgroundLoop("registry", node.Registry.RunAsync),
        new BackgroundLoop("own certificate", stop => renewal.RunAsync(
            error => logger.LogInformation("certificate renewal: {Outcome}", error?.Message ?? "done"), stop)),
    ];

    // Without an announcement, the servers would replace the replicas of a node whose agent restarts slowly.
    private async Task EndAsync(Task ended, Dispatcher.DispatcherClient servers, CancellationToken stop)
    {
        try
        {
            if (stop.IsCancellationRequested && !await options.IsShuttingDown())
                await servers.AnnounceRestartAsync(
                    new(), deadline: DateTime.UtcNow + s_farewell, cancellationToken: CancellationToken.None);
        }
        catch (Grpc.Core.RpcException)
        {
            // The node is then treated like one that has failed, and keeps the replicas that were not replaced.
        }
        await ended;
    }

    private MachineUpgrade UpgradeOf(ContainerEngine engine, ServerChannel servers) => new(
        new(options.DataDirectory, options.RestartProgram),
        (digest, stop) => ReleaseSource.ReadAsync(new(servers), digest, stop))
    {
        Containers = () =>
            from container in engine.Containers
            where container.State == ContainerState.Running && container.Record.Process is not null
            select new RunningContainer
            {
                Id = container.Id,
                Pid = container.Record.Process!.Pid,
                StartTime = container.Record.Process!.StartTime,
                AgeMs = options.Time.GetUtcNow().ToUnixTimeMilliseconds() - container.Record.StartedAtUnixMs,
            },
    };

    private ImageStore OpenImages(
        RegistryClient registry, ServerChannel servers, ObservedReports reports, ILogger logger)
    {
        ImageStore? images = null;
        var peers = new PeerBlobs(new(servers), options.Time, logger, () => images?.Chunks);
        return images = new(Path.Combine(options.DataDirectory, "images"), registry, new()
        {
            Share = options.ImagePort == 0 ? null : peers.GetAsync,
            Changed = (Action)reports.Nudge + _cleaning.Wake,
        });
    }

    private Task<ImageBuilder> OpenBuilderAsync(ImageStore images, ContainerEngine engine, DataPlane dataPlane)
    {
        var secrets = Path.Combine(options.RunDirectory, "builds");
        MemoryDirectory.Ensure(secrets);
        return ImageBuilder.OpenAsync(images, engine, new BuilderOptions
        {
            SecretDirectory = secrets,
            Network = new BuildNetworks(dataPlane, engine.Users).AttachAsync,
            Clock = options.Time,
            HelperProgram = "/proc/self/exe",
        });
    }

    private string UploadDirectory => Path.Combine(options.DataDirectory, "registry", "uploads");

    private string RegistryDirectory => Path.Combine(options.RunDirectory, "registry");

    private RegistryNodeOptions OptionsForRegistry(
        ImageStore images, ServerChannel servers, ObservedReports reports, SharingCredentials credentials,
        ILogger logger) => new()
        {
            DataDirectory = Path.Combine(options.DataDirectory, "registry"),
            UploadDirectory = UploadDirectory,
            CredentialDirectory = credentials.Directory,
            PrepareCredentials = credentials.Ensure,
            SocketPath = Path.Combine(RegistryDirectory, RegistrySocket.FileName),
            User = SharingProcess.User,
            Content = images.Content,
            Source = new PeerBlobs(new(servers), options.Time, logger, () => images.Chunks).FetchAsync,
            ContentAdded = blob => images.Chunks.MakeSoon([blob]),
            ImageReleased = images.Release,
            MakeRoom = _cleaning.MakeRoom,
            Servers = servers,
            Report = reports.Put,
            Time = options.Time,
        };

    private SharingProcess? StartSharing(ImageStore images, SharingCredentials credentials, ILogger logger)
    {
        if (options.ImagePort == 0)
            return null;
        var process = new UnprivilegedProcess("images", SharingProcess.User, SharingProcess.MemoryBytes);
        return new SharingProcess(
            options.ImagePort, new UnprivilegedLauncher(process, options.CgroupParent), credentials,
            [
                images.BlobDirectory, images.ArrivingDirectory, RegistryDirectory, UploadDirectory,
                images.Chunks.DirectoryPath,
            ], options.Time, logger);
    }

    private void StartCleaning(
        LocalTable local, ReplicaTable replicas, ReplicaList listed, AwaitedImages awaited, RegistryNode registry,
        ImageBuilder builder)
    {
        var directory = Path.Combine(options.DataDirectory, "images");
        IEnumerable<string> Used() =>
        [
            .. local.Around.Engine.Containers.ExceptBy(ReplacedReplicas.Find(listed.WithContainers()), c => c.Id)
                .Select(c => c.Record.ImageDigest),
            .. registry.MadeImages,
            .. local.All.Select(r => r.Record.ImageDigest), .. _standby.Images, .. awaited.Digests,
            .. replicas.All.Where(r => r.Assignment.Desired == DesiredState.DesiredRunning)
                .Select(r => r.Assignment.Spec.Container.ImageDigest),
        ];
        _cleaning.Cleaner = new ImageCleaner(
            local.Around.Images, Used, () => ImageCleaner.FullnessOf(directory), options.Time)
        {
            PruneBuilds = builder.Cache.RemoveUnused,
            ForgetBuild = builder.Cache.Forget,
            ShrinkBuilds = builder.Cache.Shrink,
        };
        builder.MakeRoom = _cleaning.Clean;
        local.Around.Images.MakeRoom = bytes => _cleaning.MakeRoom(bytes);
        local.Around.Engine.Volumes.ReplacedFiles.FreeCaches = bytes => _cleaning.MakeRoom(bytes);
    }

    private async Task RecoverAsync(
        ReplicaSurroundings around, ReplicaTable replicas, LocalTable local, DataPlane dataPlane, ILogger logger)
    {
        local.Load();
        var records = around.Load();
        around.Secrets.RemoveOthers(records.Select(r => r.Assignment.ReplicaId).ToHashSet(StringComparer.Ordinal));
        around.Files.Recover(records.Select(r => r.Assignment));
        var attachments = around.Networks.Attachments.ToDictionary(a => a.ContainerId);
        try
        {
            await dataPlane.RecoverAsync(records.Where(r => attachments.ContainsKey(r.Assignment.ReplicaId))
                .Select(r => (r.Assignment, attachments[r.Assignment.ReplicaId])));
        }
        catch (IOException e)
        {
            logger.LogError(
                "the networks and published ports of this node could not be set up at the start; those from before "
                + "stay in use: {Reason}", e.Message);
        }
        await around.RecoverAsync(records, local.Owns);
        replicas.Resume(records);
        await local.RecoverAsync();
        _trials = new TrialLoop(around.Engine.Trials, options.Time, local.Around.Stopping);
        logger.LogInformation("{Count} replicas found", records.Count);
    }
}
