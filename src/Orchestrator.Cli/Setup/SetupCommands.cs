using System.CommandLine;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Contexts;
using Orchestrator.Cli.Logins;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Packages;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Upgrading;
using Orchestrator.Transport;
using Orchestrator.Units;

namespace Orchestrator.Cli.Setup;

/// <summary>Implements <c>orc cluster init</c> and <c>orc node add</c>, which set up machines through ssh.</summary>
internal sealed class SetupCommands
{
    private const int NameMost = 64;
    private static readonly TimeSpan s_token = TimeSpan.FromMinutes(10), s_ready = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100), s_direct = TimeSpan.FromSeconds(5);

    private readonly Argument<string> _machine = new("USER@HOST")
    {
        Description = "the machine, as for ssh; the user must be root, or have sudo",
    };
    private readonly Option<string?> _packages = Flag.Text(
        "--packages", "DIR",
        "directory with the files of `make package` [those that came with orc or were used last, else a download]");
    private readonly Option<string?> _advertise =
        Flag.Text("--advertise", "IP", "address at which other machines reach this one [found automatically]");
    private readonly Option<bool> _noWorker = Flag.Switch("--no-worker", "this server runs no containers");
    private readonly Option<bool> _outboundOnly =
        Flag.Switch("--outbound-only", "no other machine can connect to this worker, as behind a router at home");
    private readonly Option<bool> _ssh =
        Flag.Switch("--ssh", "reach the cluster through ssh from now on [only if its port is closed]");

    private readonly RestoreSourceOptions _restore = new RestoreSourceOptions();

    public static Command Init(Shell shell)
    {
        var setup = new SetupCommands();
        var name = Flag.Text("--name", "NAME", "your name for the cluster in `orc context ls` [the host]");
        var command = setup.Create("init", "Make a cluster of one machine through ssh, and use it from now on", name);
        command.Add(setup._ssh);
        command.Add(CreateDefaultsOption());
        setup._restore.AddTo(command);
        return shell.On(
            command,
            (session, parse, cancellation) => setup.InitAsync(session, parse, parse.GetValue(name), cancellation));
    }

    public static Command Add(Shell shell)
    {
        var setup = new SetupCommands();
        var server = Flag.Switch("--server", "make the machine a server, too");
        var command = setup.Create("add", "Add a machine to the cluster through ssh", server);
        command.Add(setup._outboundOnly);
        return shell.On(
            command,
            (session, parse, cancellation) => setup.AddAsync(session, parse, parse.GetValue(server), cancellation));
    }

    // Scripts pass this option, although there is nothing to choose.
    private static Option<string?> CreateDefaultsOption()
    {
        var option = new Option<string?>("--defaults") { Hidden = true };
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var set] && DefaultKeys.FindSetError(set.Value) is { } error)
                result.AddError($"--defaults: {error}");
        });
        return option;
    }

    private Command Create(string name, string description, Option own) =>
        new(name, description) { _machine, own, _packages, _advertise, _noWorker };

    private SetupRequest Request(ParseResult parse) =>
        new() { Advertise = parse.GetValue(_advertise) ?? "", NoWorker = parse.GetValue(_noWorker) };

    // The version may come from a server, and becomes a part of paths.
    private ReleasePackages PackagesOf(Session session, ParseResult parse, string version) => new ReleasePackages(
        ReleaseSettings.OfProcess(), parse.GetValue(_packages),
        ReleaseVersion.IsValid(version) ? version : Release.Version, session.Error);

    private async Task<int> InitAsync(Session session, ParseResult parse, string? name, CancellationToken cancellation)
    {
        ClusterConnection.RequireTls(SystemRules.Current);
        var wanted = name is null ? null : SavedContexts.CheckName(name);
        var (request, pending) = (Request(parse), new PendingCredentials());
        request.Restore = await _restore.ReadAsync(session, parse, cancellation);
        wanted ??= request.Restore is { IsDrill: true } ? SavedContexts.Drill : null;
        var remote = new RemoteSetup(session, parse.GetRequiredValue(_machine));
        await remote.InstallAsync(PackagesOf(session, parse, Release.Version), cancellation);
        request.Context = new()
        {
            Name = Holder(), LivesMs = ContextCommands.DefaultMs, Renews = true,
            CertificateRequest = ByteString.CopyFrom(pending.Request),
        };
        var result = await remote.RunAsync(request, cancellation);
        var signed = result.Context ?? throw new RefusedException("the machine has sent no context");
        var context = AdminContext.Of(pending.Complete(signed.CertificatePem, signed.CaCertificatePem), signed.Servers);
        var host = await remote.FindHostAsync(cancellation) ?? "";
        wanted ??= session.Contexts.FindSameCluster(context) ?? (SavedContexts.IsName(host) ? host : "cluster");
        var saved = session.Contexts.Save(wanted, context);
        session.Contexts.Use(saved);
        var direct = parse.GetValue(_ssh) ? null
            : await TryDirectAsync(session, context, host, result.NodeId, cancellation);
        context = direct
            ?? await ThroughSshAsync(session, context, parse.GetRequiredValue(_machine), result.NodeId, cancellation);
        session.Contexts.Save(saved, context);
        session.Out.WriteLine($"the cluster is ready, and orc uses it as the context {saved}");
        if (request.Restore is not null)
            session.Out.WriteLine("its tokens, contexts and users rest until you confirm them with `orc token adopt`");
        if (request.Restore is not null)
            session.Out.WriteLine("add its other machines with `orc node add`, and then run `orc cluster restore`");
        SavedContextCommands.WarnOfVariable(session);
        return ExitCode.Done;
    }

    // A server in a cloud often knows only its private address. The user then reaches it at the host of ssh.
    private static async Task<AdminContext?> TryDirectAsync(
        Session session, AdminContext context, string host, string nodeId, CancellationToken cancellation)
    {
        var outside = $"{(host.Contains(':') ? $"[{host}]" : host)}:{PortOf(context.Servers[0])}";
        using var channel = new ServerChannel([.. context.Servers.Append(outside).Distinct()], context.ToCredentials())
        {
            Patience = s_direct,
        };
        try
        {
            await AwaitNodeAsync(new(channel), nodeId, session.Time, cancellation);
            return context with { Servers = [.. context.Servers.Prepend(channel.Addresses[0]).Distinct()] };
        }
        catch (RpcException e) when (ServerChannel.IsServersFault(e))
        {
            session.Error.WriteLine(
                $"this machine cannot reach {string.Join(" or ", channel.Addresses)}, so orc goes through ssh");
            return null;
        }
    }

    private static async Task<AdminContext> ThroughSshAsync(
        Session session, AdminContext context, string machine, string nodeId, CancellationToken cancellation)
    {
        string[] servers = [SshAddress.Of(machine, PortOf(context.Servers[0])).ToString()];
        using var channel = ClusterConnection.WithSsh(new ServerChannel(servers, context.ToCredentials()));
        try
        {
            await AwaitNodeAsync(new Api.ApiClient(channel), nodeId, session.Time, cancellation);
            return context with { Servers = servers };
        }
        catch (RpcException e) when (ServerChannel.IsServersFault(e))
        {
            throw new RefusedException(
                "the cluster runs, but ssh does not lead to it: "
                + $"{CallFailures.Describe(e)}; set AllowTcpForwarding "
                + $"in its sshd, or open TCP port {PortOf(context.Servers[0])}, and run the command again",
                ExitCode.Unreachable);
        }
    }

    private static int PortOf(string address) => new Uri($"https://{address}").Port;

    private async Task<int> AddAsync(Session session, ParseResult parse, bool isServer, CancellationToken cancellation)
    {
        var request = Request(parse);
        if (request.NoWorker && !isServer)
            throw new RefusedException("--no-worker needs --server", ExitCode.Usage);
        request.OutboundOnly = parse.GetValue(_outboundOnly);
        if (request.OutboundOnly && (isServer || request.Advertise.Length > 0))
            throw new RefusedException("--outbound-only cannot be used with --server or --advertise", ExitCode.Usage);
        var info = await session.Api.GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: cancellation);
        if (request.OutboundOnly && info.Settings is not { Wireguard: true })
            throw new RefusedException($"--outbound-only needs WireGuard between the workers: {WorkerPaths.TurnOn}");
        request.TakenHostnames.Add(await ListHostnamesAsync(session.Api, info, cancellation));
        var remote = new RemoteSetup(session, parse.GetRequiredValue(_machine));
        await remote.InstallAsync(PackagesOf(session, parse, info.Version), cancellation);
        var joins = isServer ? CredentialKind.CredentialServer : CredentialKind.CredentialAgent;
        await using var token = await TemporaryToken.CreateAsync(session.Access, joins, s_token, cancellation);
        request.Token = token.Token.ToString();
        request.Servers.Add(token.Servers);
        var result = await new RemoteJoin(session, remote, info, isServer).RunAsync(request, cancellation);
        // A worker that has joined before is still ready with its old settings for a moment.
        await AwaitNodeAsync(session.Api, result.NodeId, session.Time, cancellation, node =>
            request is { OutboundOnly: false, Advertise: "" } || node.Description.OutboundOnly == request.OutboundOnly);
        if (isServer)
            await NoteServersAsync(session, token.Servers, remote, cancellation);
        var name = Text.OneLine(parse.GetRequiredValue(_machine));
        await NoteTunnelAsync(session, info, cancellation);
        if (!await new PathCheck(session, remote, result, isServer).RunAsync(cancellation))
            throw new RefusedException(
                $"{name} has joined, but not all paths between it and the other machines work; follow the advice "
                + "above, and run the command again");
        session.Out.WriteLine($"{name} is in the cluster");
        return ExitCode.Done;
    }

    private static async Task NoteTunnelAsync(Session session, GetClusterInfoResponse before, CancellationToken stop)
    {
        var after = await session.Api.GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: stop);
        if (before.Settings is { Wireguard: false } && after.Settings is { Wireguard: true })
            session.Error.WriteLine("note: a worker has a public address, so all traffic between workers now goes "
                + "through WireGuard, on UDP 4788");
    }

    // A machine that is down may be the one that is set up anew, and that one must keep its name for its volumes.
    private static async Task<IEnumerable<string>> ListHostnamesAsync(
        Api.ApiClient api, GetClusterInfoResponse info, CancellationToken stop)
    {
        var nodes = (await api.ListNodesAsync(new(), cancellationToken: stop)).Nodes;
        return info.Servers.ExceptBy(info.Unreachable.Select(lost => lost.ServerId), s => s.Id).Select(s => s.Hostname)
            .Union(nodes.Where(node => node.Status != NodeStatus.NodeDown).Select(node => node.Hostname));
    }

    // If the context has addresses that the servers do not know, the user reaches the new one in the same way.
    private static async Task NoteServersAsync(
        Session session, IReadOnlyList<string> before, RemoteSetup remote, CancellationToken cancellation)
    {
        var info = await session.Api.GetClusterInfoAsync(new(), cancellationToken: cancellation);
        var context = AdminContext.Load(session.ContextPath);
        var advertised = info.Servers.Select(s => s.ApiAddress).ToList();
        var port = advertised.Except(before).Select(PortOf).FirstOrDefault(ServerAddress.DefaultApiPort);
        if (context.Servers.Any(address => SshAddress.Parse(address) is not null))
            advertised = [SshAddress.Of(remote.Destination, port).ToString()];
        else if (context.Servers.Except(before).Any() && await remote.FindHostAsync(cancellation) is { } host)
            advertised.Insert(0, $"{host}:{port}");
        (context with { Servers = [.. context.Servers.Union(advertised)] }).Save(session.ContextPath);
        if (info.Servers.Count % 2 == 0)
            session.Warn([$"the cluster has {info.Servers.Count} servers and stops when {info.Servers.Count / 2} of "
                + $"them {(info.Servers.Count == 2 ? "is" : "are")} lost; add another one, so that it survives this"]);
    }

    private static async Task AwaitNodeAsync(
        Api.ApiClient api, string id, TimeProvider time, CancellationToken cancellation,
        Func<Node, bool>? isCurrent = null)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < s_ready;)
        {
            var nodes = (await api.ListNodesAsync(new(), cancellationToken: cancellation)).Nodes;
            if (id.Length == 0 || nodes.Any(node =>
                node.Id == id && node.Status == NodeStatus.NodeReady && isCurrent?.Invoke(node) != false))
                return;
            await Task.Delay(s_pause, time, cancellation);
        }
        throw new RefusedException(
            "the agent runs, but the cluster does not count it as ready; `journalctl -u orcd-agent` there says why");
    }

    private static string Holder() => string.Concat(
        $"{(Environment.UserName is { Length: > 0 } user ? user : "user")}@{Environment.MachineName}"
            .Select(c => char.IsAsciiLetterOrDigit(c) || "_.-@".Contains(c) ? c : '_').Take(NameMost));
}
