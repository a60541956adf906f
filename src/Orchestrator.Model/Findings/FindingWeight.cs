namespace Orchestrator.Model.Findings;

/// <summary>Tells whom a finding stops. The weights are in rising order.</summary>
public enum FindingWeight
{
    /// <summary>The change is probably meant, so it goes on with a warning.</summary>
    Note,

    /// <summary>A person is asked. A script goes on with a warning, because some scripts mean the change.</summary>
    Question,

    /// <summary>A person is asked, and a script stops unless it accepts the finding.</summary>
    Risk,

    /// <summary>The change has never had a right result.</summary>
    Refusal,
}
