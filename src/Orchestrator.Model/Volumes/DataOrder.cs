namespace Orchestrator.Model.Volumes;

/// <summary>Tells how one copy of a volume relates to another one.</summary>
public enum DataOrder
{
    Same,

    /// <summary>The copy has come from the other one, by moves, failovers or restores.</summary>
    Newer,

    Older,

    /// <summary>Both copies have the same origin, but neither has come from the other.</summary>
    Unknown,

    Unrelated,
}
