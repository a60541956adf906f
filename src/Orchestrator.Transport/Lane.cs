namespace Orchestrator.Transport;

/// <summary>Each kind of call has its own connection to a server, so that it never waits behind another kind.</summary>
public enum Lane
{
    /// <summary>Calls that may take long or carry much data, and that a broken connection would end for good.</summary>
    Patient,

    /// <summary>Small calls and watches, which go on at another server.</summary>
    Quick,

    /// <summary>An agent's session, which has its signs of life.</summary>
    Session,
}
