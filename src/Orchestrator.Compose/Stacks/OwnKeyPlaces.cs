using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Services;

namespace Orchestrator.Compose.Stacks;

/// <summary>
/// Finds the places in a compose file where each x-orc- key is allowed. It asks the classes that read these keys, so
/// that its answer always agrees with them.
/// </summary>
internal static class OwnKeyPlaces
{
    private static readonly Lazy<ILookup<string, string>> s_places = new(() =>
        new (string Place, IEnumerable<string> Keys)[]
        {
            ("the top level", StackReader.Keys),
            ("services.NAME", ServiceReader.Keys),
            ("services.NAME.build", BuildReader.Keys),
            ("services.NAME.deploy", DeployReader.Keys),
            ("services.NAME.deploy.placement", PlacementReader.Keys),
            ("services.NAME.deploy.update_config", RolloutReader.UpdateKeys),
            ("services.NAME.deploy.rollback_config", RolloutReader.RollbackKeys),
            ("services.NAME.volumes[N]", MountReader.Keys),
            ("volumes.NAME", VolumeReader.Keys),
        }.SelectMany(p => p.Keys.Where(IsOwn), (p, key) => (p.Place, Key: key)).ToLookup(p => p.Key, p => p.Place, StringComparer.Ordinal));

    public static IEnumerable<string> All => s_places.Value.Select(p => p.Key);

    public static bool IsOwn(string key) => key.StartsWith("x-orc-", StringComparison.Ordinal);

    /// <summary>
    /// Returns text such as "belongs under services.NAME or services.NAME.deploy", or null for an unknown key.
    /// </summary>
    public static string? Of(string key) => s_places.Value.Contains(key) ? $"belongs under {string.Join(" or ", s_places.Value[key])}" : null;

    /// <summary>
    /// Returns an error message for an x-orc- key that is misspelt or in the wrong place. Returns null if the key
    /// resembles no known key.
    /// </summary>
    public static string? Advice(string key)
    {
        if (!IsOwn(key))
            return null;
        return Of(key) is { } place ? $"the key \"{key}\" cannot be used here; it {place}"
            : Spelling.Nearest(key, All) is { } nearest ? $"unknown key \"{key}\"; did you mean \"{nearest}\", which {Of(nearest)}?"
            : null;
    }
}
