namespace Orchestrator.Model.Isolating;

/// <summary>At each level of isolation, a setting works, gives a warning, or is refused.</summary>
public enum LevelEffect
{
    Works,

    /// <summary>The container starts, but the setting does less than it does without a level.</summary>
    Warns,

    Refused,
}
