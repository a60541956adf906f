using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Store.RaftLog;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>Lets a stopped server continue a cluster whose other servers are lost.</summary>
public static class SurvivingServer
{
    private const string Instead =
        "Run this command on another server that has its data, or restore a backup with `orcd server --restore`";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns a description of the consequences. If the user has confirmed them, the server continues the cluster
    /// alone at its next start.
    /// </summary>
    /// <exception cref="ServerStartException">Nothing was changed, for example because another server still
    /// runs.</exception>
    public static async Task<IReadOnlyList<string>> ContinueAsync(
        string dataDirectory, bool isConfirmed, CancellationToken cancellation)
    {
        if (!Directory.Exists(Path.Combine(dataDirectory, "server")))
            throw NoServer(dataDirectory);
        using var directory = new ServerDirectory(dataDirectory);
        if (!directory.HasIdentity || directory.Joining is not null || !DataCheck.IsUsed(directory.Store)
            || ServerSettings.Load(directory.Settings) is not { } settings)
            throw NoServer(dataDirectory);
        if (directory.Outdated is { } reason)
            throw new ServerStartException(reason);
        RefuseIncomplete(directory.Store);
        var members = await ReplicatedStore.ReadMembersAsync(directory.Store, cancellation);
        var others = members.Where(m => m != settings.RaftAddress).ToList();
        if (others.Count == 0)
            throw new ServerStartException("this server is the only one of its cluster, so it needs no other to start");
        if (await FindRunningAsync(others, cancellation) is { } running)
            throw new ServerStartException(
                $"the server at {running} still runs, and nothing was changed. Two servers of three "
                + "work without any special command, so only start this one. To give up the other server nevertheless, "
                + "stop it first");
        directory.ContinuesAlone = isConfirmed;
        return Consequences(others, directory);
    }

    /// <summary>
    /// Checks that the other servers are still down, when this server starts to continue the cluster alone. If they run
    /// again, they may have newer data.
    /// </summary>
    /// <exception cref="ServerStartException">Another server runs. At its next start, this server works with the others
    /// again.</exception>
    internal static async Task CheckAgainAsync(
        ServerDirectory directory, ServerSettings settings, CancellationToken cancellation)
    {
        var members = await ReplicatedStore.ReadMembersAsync(directory.Store, cancellation);
        // If the list has only this server, an earlier start has given up the others already, and the cluster has
        // continued.
        if (members.Count < 2
            || await FindRunningAsync(members.Where(m => m != settings.RaftAddress), cancellation) is not { } running)
            return;
        directory.ContinuesAlone = false;
        throw new ServerStartException(
            $"this server does not continue alone, because the server at {running} runs again; start this server once "
            + "more, so that it works with the others");
    }

    private static ServerStartException NoServer(string dataDirectory) =>
        new($"{dataDirectory} has no data of a server that is in a cluster");

    // Refuses to continue with incomplete data, because the server would not start, or would lose much more than the
    // newest changes.
    private static void RefuseIncomplete(string store)
    {
        if (!new DivergedData(store).IsWhole)
            throw new ServerStartException(
                $"the data in {store} is damaged or incomplete, because this server has begun to get a new copy from "
                + $"the others, and nothing was changed. {Instead}");
        try
        {
            using var snapshots = new SnapshotDirectory(Path.Combine(store, "snapshots"));
            if (snapshots.Newest is { } newest)
                SnapshotDirectory.Read(newest);
            DataCheck.Run(store, snapshots.Newest, Path.Combine(store, "members"), NullLogger.Instance).Dispose();
        }
        catch (Exception e) when (e is DamagedDataException or InvalidDataException or NotSupportedException)
        {
            throw new ServerStartException($"{e.Message}. Nothing was changed. {Instead}");
        }
    }

    private static async Task<string?> FindRunningAsync(IEnumerable<string> servers, CancellationToken cancellation)
    {
        var trials = await Task.WhenAll(servers.Select(a => TcpTrial.TryAsync(a, s_patience, cancellation)));
        return trials.FirstOrDefault(t => t.Error.Length == 0)?.Address;
    }

    private static IReadOnlyList<string> Consequences(IReadOnlyList<string> others, ServerDirectory directory) =>
    [
        $"This server continues the cluster without {string.Join(" and ", others)}:",
        $"- The last change on this server is from {LastChange(directory.Store):u}. Later changes are lost.",
        "- The other servers are refused if they come back, because their data is then outdated.",
        "- Containers run on. Those that the newest changes have started may be stopped or replaced.",
        "",
        $"Before you start this server, move {directory.Root} away on the other servers, or make sure that they never",
        "start again. Otherwise there can be two clusters that both accept changes. This happens in these cases:",
        "- The others start together while this server is down or has a new address, so they do not find it.",
        "- This command is run on two servers that cannot reach each other.",
        "",
    ];

    private static DateTime LastChange(string store) =>
        new DirectoryInfo(Path.Combine(store, "wal")).EnumerateFiles("*", SearchOption.AllDirectories)
            .Where(f => f.Directory!.Name == "metadata").Select(f => f.LastWriteTimeUtc).DefaultIfEmpty().Max();
}
