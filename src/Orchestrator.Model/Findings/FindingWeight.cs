namespace Orchestrator.Model.Findings;

/// <summary>Tells whom a finding stops. The weights are in rising order.</summary>
public enum FindingWeight
{
    /// <summary>The result is right, and the user has asked for it. The change goes on with a warning.</summary>
    Note,

    /// <summary>A person is asked, and a script stops unless it accepts the finding.</summary>
    Risk,

    /// <summary>The change has never had a right result.</summary>
    Refusal,
}
