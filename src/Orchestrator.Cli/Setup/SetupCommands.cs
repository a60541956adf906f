using System.CommandLine;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Contexts;
using Orchestrator.Cli.Logins;
using Orchestrator.Cli.Options;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Setup;

/// <summary>Implements <c>orc cluster init</c> and <c>orc node add</c>, which set up machines through ssh.</summary>
internal sealed class SetupCommands
{
    private const int NameMost = 64;
    private static readonly TimeSpan s_token = TimeSpan.FromMinutes(10), s_ready = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    private readonly Argument<string> _machine = new("USER@HOST")
    {
        Description = "the machine, as for ssh; the user must be root, or have sudo without a password",
    };
    private readonly Option<string?> _packages =
        Flag.Text("--packages", "DIR", "directory with the files of `make package` [those that were used last]");
    private readonly Option<string?> _advertise =
        Flag.Text("--advertise", "IP", "address at which other machines reach this one [found by itself]");
    private readonly Option<bool> _noWorker = Flag.Switch("--no-worker", "this server runs no containers");

    public static Command Init(Shell shell)
    {
        var setup = new SetupCommands();
        var name = Flag.Text("--name", "NAME", "your name for the cluster in `orc context ls` [the host]");
        return shell.On(
            setup.Create("init", "Make a cluster of one machine through ssh, and use it from now on", name),
            (session, parse, cancellation) => setup.InitAsync(session, parse, parse.GetValue(name), cancellation));
    }

    public static Command Add(Shell shell)
    {
        var setup = new SetupCommands();
        var server = Flag.Switch("--server", "make the machine a server, too");
        return shell.On(
            setup.Create("add", "Add a machine to the cluster through ssh", server),
            (session, parse, cancellation) => setup.AddAsync(session, parse, parse.GetValue(server), cancellation));
    }

    private Command Create(string name, string description, Option own) =>
        new(name, description) { _machine, own, _packages, _advertise, _noWorker };

    private SetupRequest Request(ParseResult parse) =>
        new() { Advertise = parse.GetValue(_advertise) ?? "", NoWorker = parse.GetValue(_noWorker) };

    private async Task<int> InitAsync(Session session, ParseResult parse, string? name, CancellationToken cancellation)
    {
        var wanted = name is null ? null : SavedContexts.CheckName(name);
        var remote = new RemoteSetup(session, parse.GetRequiredValue(_machine));
        await remote.InstallAsync(parse.GetValue(_packages), cancellation);
        var (request, pending) = (Request(parse), new PendingCredentials());
        request.Context = new()
        {
            Name = Holder(), LivesMs = ContextCommands.DefaultMs,
            CertificateRequest = ByteString.CopyFrom(pending.Request),
        };
        var result = await remote.RunAsync(request, cancellation);
        var signed = result.Context ?? throw new RefusedException("the machine has sent no context");
        var context = AdminContext.Of(pending.Complete(signed.CertificatePem, signed.CaCertificatePem), signed.Servers);
        var host = await remote.FindHostAsync(cancellation) ?? "";
        wanted ??= session.Contexts.FindSameCluster(context) ?? (SavedContexts.IsName(host) ? host : "cluster");
        var saved = session.Contexts.Save(wanted, context);
        session.Contexts.Use(saved);
        session.Contexts.Save(saved, await ReachAsync(session, context, host, result.NodeId, cancellation));
        session.Out.WriteLine($"the cluster is ready, and orc uses it as the context {saved}");
        SavedContextCommands.WarnOfVariable(session);
        return ExitCode.Done;
    }

    // A server in a cloud often knows only its private address. The user then reaches it at the host of ssh.
    private static async Task<AdminContext> ReachAsync(
        Session session, AdminContext context, string host, string nodeId, CancellationToken cancellation)
    {
        var outside = $"{(host.Contains(':') ? $"[{host}]" : host)}:{context.Servers[0].Split(':')[^1]}";
        using var channel = new ServerChannel([.. context.Servers.Append(outside).Distinct()], context.ToCredentials());
        try
        {
            await AwaitNodeAsync(new(channel), nodeId, session.Time, cancellation);
            return context with { Servers = [.. context.Servers.Prepend(channel.Addresses[0]).Distinct()] };
        }
        catch (RpcException e) when (ServerChannel.IsServersFault(e))
        {
            throw new RefusedException(
                $"the cluster runs, but this machine cannot reach it at {string.Join(" or ", channel.Addresses)}; open "
                + "this TCP port in the firewall, and run the command again",
                ExitCode.Unreachable);
        }
    }

    private async Task<int> AddAsync(Session session, ParseResult parse, bool isServer, CancellationToken cancellation)
    {
        var request = Request(parse);
        if (request.NoWorker && !isServer)
            throw new RefusedException("--no-worker needs --server", ExitCode.Usage);
        await session.Api.GetClusterInfoAsync(new(), cancellationToken: cancellation);
        var remote = new RemoteSetup(session, parse.GetRequiredValue(_machine));
        await remote.InstallAsync(parse.GetValue(_packages), cancellation);
        var joins = isServer ? CredentialKind.CredentialServer : CredentialKind.CredentialAgent;
        await using var token = await TemporaryToken.CreateAsync(session.Access, joins, s_token, cancellation);
        request.Token = token.Token.ToString();
        request.Servers.Add(token.Servers);
        var result = await remote.RunAsync(request, cancellation);
        await AwaitNodeAsync(session.Api, result.NodeId, session.Time, cancellation);
        if (isServer)
            await NoteServersAsync(session, token.Servers, await remote.FindHostAsync(cancellation), cancellation);
        session.Out.WriteLine($"{Text.OneLine(parse.GetRequiredValue(_machine))} is in the cluster");
        return ExitCode.Done;
    }

    // If the context has addresses that the servers do not know, the user reaches the new one at the host of ssh, too.
    private static async Task NoteServersAsync(
        Session session, IReadOnlyList<string> before, string? host, CancellationToken cancellation)
    {
        var info = await session.Api.GetClusterInfoAsync(new(), cancellationToken: cancellation);
        var context = AdminContext.Load(session.ContextPath);
        string[] outside = host is not null && context.Servers.Except(before).Any()
            ? [$"{host}:{ServerAddress.DefaultApiPort}"] : [];
        var servers = context.Servers.Concat(outside).Concat(info.Servers.Select(s => s.ApiAddress));
        (context with { Servers = [.. servers.Distinct()] }).Save(session.ContextPath);
        if (info.Servers.Count % 2 == 0)
            session.Warn([$"{info.Servers.Count} servers survive no more failures than one less; add another one"]);
    }

    private static async Task AwaitNodeAsync(
        Api.ApiClient api, string id, TimeProvider time, CancellationToken cancellation)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < s_ready;)
        {
            var nodes = (await api.ListNodesAsync(new(), cancellationToken: cancellation)).Nodes;
            if (id.Length == 0 || nodes.Any(node => node.Id == id && node.Status == NodeStatus.NodeReady))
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
