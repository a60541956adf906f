namespace Orchestrator.Model.Isolating;

/// <summary>A row of <see cref="LevelTable"/>.</summary>
/// <param name="Title">The settings, as the manual names them.</param>
/// <param name="Reason">The rest of a sentence after "because".</param>
/// <param name="Find">Returns the places where a service has these settings.</param>
public sealed record LevelRow(
    string Title, LevelEffect User, LevelEffect Sandbox, string Reason, Func<ServiceSpec, IEnumerable<SettingUse>> Find)
{
    public LevelEffect At(Isolation level) => level switch
    {
        Isolation.None => LevelEffect.Works,
        Isolation.Sandbox => Sandbox,
        _ => User,
    };

    internal IEnumerable<(string Key, string Reason)> Explain(ServiceSpec spec) =>
        Find(spec).Select(use => (use.Key, use.Value.Length == 0 ? Reason : $"{Reason} ({use.Value})"));
}
