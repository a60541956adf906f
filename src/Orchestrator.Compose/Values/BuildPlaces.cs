namespace Orchestrator.Compose.Values;

/// <summary>Tells the kinds of build contexts apart.</summary>
internal static class BuildPlaces
{
    /// <summary>Tells whether a context is no directory of this machine.</summary>
    public static bool IsRemote(string place) => place.Contains("://", StringComparison.Ordinal)
        || place.StartsWith("service:", StringComparison.Ordinal) || place.StartsWith("git@", StringComparison.Ordinal)
        || place.StartsWith("github.com/", StringComparison.Ordinal);
}
