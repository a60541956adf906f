using System.Text;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Transport;
using Orchestrator.Units;

namespace Orchestrator.Agent.Trust;

/// <summary>Stores a node's membership in a cluster: its credentials and the last known servers.</summary>
public sealed class NodeMembership
{
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(5));

    private readonly string _serversPath;
    private bool _isSaved = true;

    private NodeMembership(string directory)
    {
        Directory = Path.GetFullPath(directory);
        _serversPath = Path.Combine(directory, "servers");
        Identity = LoadIdentity(directory);
        Servers = File.Exists(_serversPath) ? File.ReadAllLines(_serversPath) : [];
    }

    /// <summary>The directory of the membership. Without it, the machine is in no cluster.</summary>
    public string Directory { get; }

    public Identity Identity { get; }
    public IReadOnlyList<string> Servers { get; private set; }

    /// <summary>Loads the membership, or joins the cluster by the token. It asks the servers until one
    /// answers.</summary>
    /// <exception cref="JoinException">The cluster refused the node, or there is neither a membership nor a
    /// token.</exception>
    public static async Task<NodeMembership> OpenAsync(AgentOptions options, ILogger logger, CancellationToken cancellationToken)
    {
        var directory = Path.Combine(options.DataDirectory, "agent");
        if (!Credentials.Exist(directory))
            await JoinAsync(directory, options, logger, cancellationToken);
        var membership = new NodeMembership(directory);
        if (options.Servers.Count > 0)
            membership.Remember([.. options.Servers.Concat(membership.Servers).Distinct()]);
        return membership.Servers.Count > 0 ? membership
            : throw new JoinException(
                "the agent does not know the address of a server; start it with --join HOST:PORT", isFinal: true);
    }

    public void Remember(IReadOnlyList<string> servers)
    {
        if (servers.Count == 0 || (_isSaved && servers.SequenceEqual(Servers)))
            return;
        Servers = servers;
        try
        {
            AtomicFile.Write(_serversPath, Encoding.UTF8.GetBytes(string.Concat(servers.Select(s => s + "\n"))));
            _isSaved = true;
        }
        catch (IOException)
        {
            // The disk may be full. The agent must stay connected nevertheless. The next session tries again.
            _isSaved = false;
        }
    }

    // The agent does not join again by itself, because it would become another node than the one with its volumes.
    private static Identity LoadIdentity(string directory)
    {
        try
        {
            return Identity.Load(directory);
        }
        catch (InvalidDataException e)
        {
            throw new JoinException(
                $"{e.Message}. Put the file back from a backup. Without one, move {directory} away and start the agent "
                + "with --join and a token: the machine then joins as a new node",
                isFinal: true);
        }
    }

    private static async Task JoinAsync(string directory, AgentOptions options, ILogger logger, CancellationToken cancellationToken)
    {
        if (options.Token is not { } token || options.Servers.Count == 0)
            throw new JoinException(
                "this machine has not joined a cluster yet; start the agent with --join HOST:PORT and --token (`orc "
                + "cluster info --tokens` on a server prints both)",
                isFinal: true);
        for (var failures = 1; ; failures++)
        {
            try
            {
                var joined = await Joiner.JoinAsync(options.Servers, token, options.Hostname, cancellationToken);
                joined.Credentials.Save(directory);
                logger.LogInformation("joined cluster {Cluster} as {Node}", joined.ClusterId, joined.Credentials.Id);
                return;
            }
            catch (JoinException e) when (!e.IsFinal)
            {
                logger.LogWarning("this machine could not join the cluster; trying again: {Message}", e.Message);
                await Task.Delay(Pauses.After(failures), options.Time, cancellationToken);
            }
        }
    }
}
