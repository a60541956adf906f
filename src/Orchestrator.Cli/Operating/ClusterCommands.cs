using System.CommandLine;
using System.Text;
using Orchestrator.Cli.Backups;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Logins;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.Setup;
using Orchestrator.Cli.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Cli.Operating;

internal static class ClusterCommands
{
    public static Command Create(Shell shell) => new(
        "cluster",
        "Make a cluster, show its servers, change its settings, lock its secrets, decide who has access")
    {
        SetupCommands.Init(shell), Info(shell), ClusterSettings.Create(shell),
        LockCommands.Lock(shell), LockCommands.Unlock(shell), LockCommands.RotateKey(shell),
        BackupCommand.Create(shell), new ClusterRestoreCommand().Create(shell),
        TokenCommands.Create(shell), ContextCommands.Create(shell),
        RevokeCommands.Revoke(shell), RevokeCommands.List(shell), AuthorityCommands.Create(shell),
    };

    private static Command Info(Shell shell)
    {
        var tokens = new Option<bool>("--tokens") { Description = "also the tokens with which servers and agents join: secrets" };
        return shell.On(new Command("info", "Show the servers, the leader and the state of the nodes") { tokens }, async (session, parse, cancellation) =>
        {
            var request = new GetClusterInfoRequest { Tokens = parse.GetValue(tokens) };
            var info = await session.Api.GetClusterInfoAsync(request, cancellationToken: cancellation);
            session.Out.Write(session.Json ? JsonOutput.Text(JsonOutput.Of(info)) : Describe(info));
            return ExitCode.Done;
        });
    }

    private static string Role(GetClusterInfoResponse info, ServerMember server)
    {
        var role = (server.Id == info.LeaderId ? "leader" : "follower") + (server.Locked ? ", locked" : "");
        return info.Unreachable.FirstOrDefault(u => u.ServerId == server.Id) is not { } lost ? role
            : lost.SinceMs == 0 ? "unreachable" : $"unreachable for {Text.Age(lost.SinceMs)}";
    }

    /// <summary>Returns a text that names the servers of an older release, or null if there are none. The cluster
    /// cannot use new features until these servers are upgraded.</summary>
    internal static string? Older(GetClusterInfoResponse info)
    {
        if (info.FormatLevel >= info.KnownLevel)
            return null;
        var names = info.Servers.Where(s => info.OlderServers.Contains(s.Id)).Select(s => s.Hostname).ToList();
        return (names.Count == 0 ? "under way" : $"{string.Join(", ", names)} still to be upgraded")
            + "; new features work when all servers run this release";
    }

    private static string Describe(GetClusterInfoResponse info)
    {
        var servers = new Table("SERVER", "HOSTNAME", "API", "RAFT", "ROLE");
        foreach (var server in info.Servers)
            servers.Add(Text.ShortId(server.Id), server.Hostname, server.ApiAddress, server.RaftAddress, Role(info, server));
        var text = new StringBuilder()
            .Append("cluster   ").Append(info.Id).Append('\n')
            .Append("version   ").Append(info.Version).Append('\n')
            .Append("revision  ").Append(info.Revision).Append(", term ").Append(info.Term).Append('\n')
            .Append("nodes     ").Append(info.NodesReady).Append(" of ").Append(info.NodesTotal).Append(" ready\n");
        if (info.NodesCutOff > 0)
            text.Append("          ").Append(info.NodesCutOff)
                .Append(
                    " stopped answering at the same time, probably because the network between them and the servers "
                    + "failed; their ")
                .Append(info.ReplicasCutOff).Append(" replicas are replaced slowly, in case the nodes come back\n");
        if (info.IsDrill)
            text.Append("drill     it makes no backups, sends no alerts and runs no schedules\n");
        if (info.StacksWaiting > 0)
            text.Append("stacks    ").Append(info.StacksWaiting).Append(" waiting for `orc cluster restore`\n");
        if (info.Locked)
            text.Append("secrets   ").Append(LockCommands.Waiting(info.Servers.Where(s => s.Locked).Select(s => s.Hostname).Order(StringComparer.Ordinal)) ?? "locked again when a server starts").Append('\n');
        if (Older(info) is { } older)
            text.Append("upgrade   ").Append(older).Append('\n');
        text.Append("settings  ").Append(ClusterSettings.Describe(info.Settings ?? new())).Append("\n\n").Append(servers.Render(0));
        var addresses = string.Join(',', info.Servers.Select(s => s.ApiAddress));
        if (info.ServerToken.Length > 0)
            text.Append("\nto join a server:\n  orcd server --join ").Append(addresses).Append(" --token ").Append(info.ServerToken).Append('\n');
        if (info.AgentToken.Length > 0)
            text.Append("\nto join an agent:\n  orcd agent --join ").Append(addresses).Append(" --token ").Append(info.AgentToken).Append('\n');
        return text.ToString();
    }
}
