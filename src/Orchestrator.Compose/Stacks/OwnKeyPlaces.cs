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
            ("secrets.NAME", SecretReader.Keys),
            ("configs.NAME", SecretReader.ConfigKeys),
        }.SelectMany(p => p.Keys.Where(OwnKeys.IsOwn), (p, key) => (p.Place, Key: key))
            .ToLookup(p => p.Key, p => p.Place, StringComparer.Ordinal));

    public static IEnumerable<string> All => s_places.Value.Select(p => p.Key);

    public static OwnKeys Known { get; } = new OwnKeys(() => s_places.Value);
}
