namespace Orchestrator.Outside;

public enum Redirects
{
    /// <summary>The caller gets the redirect as the answer.</summary>
    Refuse,

    /// <summary>The body of a request goes only to the server that the caller has named, because it may be secret.
    /// </summary>
    Follow,

    /// <summary>The body of a request also goes to other servers.</summary>
    FollowWithBody,
}
