using System.CommandLine;
using System.CommandLine.Parsing;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements `orc run --cluster` and `orc run --service`, which run a command once on a node with enough free
/// resources.</summary>
internal sealed class ClusterRun(IProjectView? project)
{
    private const int NameLengthMax = 40;

    private readonly Option<bool> _cluster =
        Flag.Switch("--cluster", "run on a node of the cluster, also if this machine has an agent");
    private readonly Option<string?> _service =
        Flag.Text(
            "--service", "STACK/SERVICE",
            "run this service once, without its ports, and with COMMAND in place of its own; write no IMAGE");
    private readonly Option<string[]> _constraints =
        Flag.Many("--constraint", "node.labels.zone==a", "with --cluster: placement constraint for the node");
    private readonly Option<long?> _memory =
        Flag.Size("--reserve-memory", "with --cluster: memory to reserve on the node");
    private readonly Option<long?> _cpus = Flag.Parsed<long?>(
        "--reserve-cpus", "N", "with --cluster: cores to reserve on the node", LimitOptions.ParseCpus);
    private readonly Option<string[]> _accept = new ConsentOptions().Accept;

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _cluster, _service, _constraints, _memory, _cpus, _accept })
            command.Add(option);
    }

    public bool NamesService(CommandResult result) => result.GetResult(_service) is not null;

    /// <summary>Returns whether the command must run in the cluster and not on this machine.</summary>
    /// <exception cref="RefusedException">The user gave options for the placement on a node, but neither --cluster nor
    /// --service.</exception>
    public bool IsAsked(ParseResult parse)
    {
        if (parse.GetValue(_cluster) || parse.GetValue(_service) is not null)
            return true;
        return parse.GetValue(_constraints) is { Length: > 0 } || parse.GetValue(_memory) is not null || parse.GetValue(_cpus) is not null
            ? throw new RefusedException("--constraint and --reserve-* need --cluster or --service", ExitCode.Usage)
            : false;
    }

    public async Task<int> RunAsync(Session session, ParseResult parse, SpecOptions options, string[] words, bool detached, CancellationToken cancellation)
    {
        var service = parse.GetValue(_service);
        var local = options.Read(parse, service is null ? words : ["", .. words]);
        var isImplied = service is null && !parse.GetValue(_cluster);
        if (isImplied)
            CheckImplied(session, local);
        Check(parse, options, local, isAttached: !detached);
        if (service is not null && !await HasNetworkAsync(session, service, local, cancellation))
            throw new RefusedException(
                "--network and --network-alias: a run has the networks of its service; leave them out", ExitCode.Usage);
        var request = new StartRunRequest { Service = service ?? "", Spec = Spec(parse, options, local), Remove = local.AutoRemove, RequestId = Session.NewRequestId() };
        try
        {
            var hasStreams = service is not null || isImplied || local.Container.StdinOpen || local.Container.Tty;
            if (project is null || !hasStreams)
                return await StartAsync(session, request, detached, cancellation);
            var container = request.Spec.Container;
            (container.Tty, request.Attached) = (container.Tty && session.Streams.IsPersonal, !detached);
            var streams = new ExecStart { Attach = true, Interactive = container.StdinOpen, Tty = container.Tty };
            var answer = await project.StartRunAsync(session, parse, _accept, request, cancellation);
            return await FollowAsync(session, request, answer, detached, request.Attached ? streams : null);
        }
        catch (RpcException e) when (!ServerChannel.IsServersFault(e) && !cancellation.IsCancellationRequested)
        {
            throw new RefusedException(e.Status.Detail, ExitCode.NotMade);
        }
    }

    public static async Task<int> StartAsync(
        Session session, StartRunRequest request, bool detached, CancellationToken cancellation)
    {
        var answer = await session.Api.StartRunAsync(request, cancellationToken: cancellation);
        return await FollowAsync(session, request, answer, detached, null);
    }

    private static async Task<int> FollowAsync(
        Session session, StartRunRequest request, StartRunResponse answer, bool detached, ExecStart? streams)
    {
        session.Warn(answer.Warnings);
        if (detached)
        {
            session.Out.WriteLine(answer.Run);
            return ExitCode.Done;
        }
        using var follow = new RunFollow(session, answer.Run, request.Remove) { Streams = streams };
        return await follow.RunAsync();
    }

    private static async Task<bool> HasNetworkAsync(
        Session session, string name, LocalSpec local, CancellationToken cancellation)
    {
        if (local.Network.Length == 0 || local.NetworkAliases.Count > 0)
            return local.NetworkAliases.Count == 0;
        var listed = await session.Api.ListServicesAsync(new ListServicesRequest(), cancellationToken: cancellation);
        return listed.Services.Select(status => status.Service)
            .Where(service => name == service.Id || name == service.Name || name == $"{service.Stack}_{service.Name}")
            .SelectMany(NetworksOf).Contains(local.Network);
    }

    private static IEnumerable<string> NetworksOf(Service service) =>
    [
        service.Spec.NetworkMode, .. service.Spec.Networks.Select(attachment => attachment.Network),
        .. NetworkNames.IdsOf(service.Stack, service.Spec),
    ];

    // The words do not tell that the run is on a node, so their writer may think of this machine or of the project.
    private void CheckImplied(Session session, LocalSpec local)
    {
        if (project?.HasService(session, local.Container.Image) == true)
            throw new RefusedException(
                $"{local.Container.Image} is a service of this project; with --cluster, it means an image",
                ExitCode.NotMade);
        if (local.Container.Mounts.FirstOrDefault(mount => mount.Type == MountType.Bind) is { } bound)
            throw new RefusedException(
                $"{bound.Source}: this machine has no agent, and a node does not see its paths; redirect the input "
                + "or the output of the run, or add --cluster if you mean a path of the node",
                ExitCode.NotMade);
    }

    // Refuses options of `orc run` that need this machine or its terminal, or that have no meaning for a run in the
    // cluster.
    private static void Check(ParseResult parse, SpecOptions options, LocalSpec local, bool isAttached)
    {
        var refused = new (bool IsAsked, string Why)[]
        {
            (!isAttached && (parse.GetValue(options.Interactive) || parse.GetValue(options.Tty)),
                "-i and -t: a run with -d has no input; use orc exec -it"),
            (local.Ports.Count > 0 || parse.GetValue(options.PublishAll), "-p: a run publishes no ports; make it a service of a stack"),
            (local.Restart.Policy != LocalRestartPolicy.Never, "--restart: a run ends once; make it a service of a stack"),
            (local.VolumesFrom.Count > 0 || local.Network.StartsWith("container:", StringComparison.Ordinal),
                "a run in the cluster cannot use other containers of this machine"),
        }.FirstOrDefault(r => r.IsAsked).Why;
        if (refused is not null)
            throw new RefusedException(refused, ExitCode.Usage);
    }

    private ServiceSpec Spec(ParseResult parse, SpecOptions options, LocalSpec local)
    {
        var spec = new ServiceSpec
        {
            Name = NameOf(parse.GetValue(options.Name) ?? local.Container.Image), Replicas = 1, Container = local.Container, Limits = local.Limits,
            Restart = new RestartPolicy { Condition = RestartCondition.None }, NetworkMode = local.Network is "host" or "none" ? local.Network : "",
            Reservations = new Resources { MemoryBytes = parse.GetValue(_memory) ?? 0, NanoCpus = parse.GetValue(_cpus) ?? 0 },
        };
        if (spec.NetworkMode.Length == 0)
            spec.Networks.Add(local.Network is "" or "bridge" or "default" ? new NetworkAttachment { Network = "default" }
                : new NetworkAttachment { Network = local.Network, NetworkId = local.Network });
        if (local.Log is { Driver.Length: > 0 })
            spec.Container.Log = local.Log;
        spec.Constraints.AddRange(parse.GetValue(_constraints) ?? []);
        spec.Container.PullPolicy = parse.GetValue(options.Pull) == "never" ? "never" : "";
        // Mark the volumes as external, so that their names are used unchanged. Otherwise the cluster would put the
        // name of a stack before them, but a run belongs to no stack.
        foreach (var mount in spec.Container.Mounts.Where(m => m is { Type: MountType.Volume, Source.Length: > 0 }))
            mount.External = true;
        return spec;
    }

    /// <summary>Derives a name for the run from the image: "registry.example.org/team/tool:1" becomes "tool".</summary>
    private static string NameOf(string image)
    {
        var last = image[(image.LastIndexOf('/') + 1)..].Split(':', '@')[0];
        var name = string.Concat(last.Where(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_').Take(NameLengthMax)).Trim('-', '_');
        return name.Length > 0 ? name : "run";
    }
}
