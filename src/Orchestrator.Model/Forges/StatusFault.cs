namespace Orchestrator.Model.Forges;

/// <summary>The kinds of reasons why a forge has not taken a status.</summary>
public enum StatusFault
{
    /// <summary>The forge does not answer, or is busy.</summary>
    Down,

    /// <summary>The forge refuses the token.</summary>
    Token,

    /// <summary>The address does not lead to a known forge.</summary>
    Address,

    /// <summary>The token would travel without TLS.</summary>
    PlainHttp,

    /// <summary>The forge refuses this status. It may have lost the commit, and still take the statuses of others.
    /// </summary>
    Commit,

    /// <summary>The forge refuses the token for this branch, and may still take the statuses of others.</summary>
    Branch,
}
