namespace Orchestrator.Model.Isolating;

/// <summary>What a level of isolation does with a setting.</summary>
public enum LevelEffect
{
    Works,

    /// <summary>The container starts, but the setting does less than it does without a level.</summary>
    Warns,

    Refused,
}
