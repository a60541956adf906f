using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Secrets;

/// <summary>The next step by which a server gets the same data key as all others.</summary>
internal enum KeyStep
{
    None,
    /// <summary>
    /// Create a key, because the cluster has none. Clusters of early versions have no key, because these versions had
    /// no secrets.
    /// </summary>
    Make,
    /// <summary>
    /// Write the id of this server's key to the replicated state, so that it becomes the cluster's key.
    /// </summary>
    Announce,
    /// <summary>Get the key from another server.</summary>
    Fetch,
}

internal static class KeySteps
{
    /// <summary>
    /// Returns what this server must do next to have the key that encrypts the cluster's secrets.
    /// <paramref name="held"/> is the id of the key that it has, or null.
    /// </summary>
    public static KeyStep Next(ClusterState state, string? held, bool isLeader) => (state.Cluster!.DataKeyId, held) switch
    {
        ("", null) when isLeader && state.Secrets.Count == 0 => KeyStep.Make,
        ("", null) => KeyStep.Fetch,
        ("", _) => isLeader ? KeyStep.Announce : KeyStep.None,
        var (id, own) when id == own => KeyStep.None,
        // A locked server waits until a user types the unlock key.
        _ => IsLocked(state.Cluster, held) ? KeyStep.None : KeyStep.Fetch,
    };

    public static bool IsLocked(Cluster cluster, string? held) => !cluster.LockedKey.IsEmpty && held != cluster.DataKeyId;
}
