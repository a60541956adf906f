namespace Orchestrator.Outside;

public enum Redirects
{
    /// <summary>The caller gets the redirect as the answer.</summary>
    Refuse,

    /// <summary>The body of a request goes only to the server that the caller has named, because it may be secret.
    /// </summary>
    Follow,

    /// <summary>A request is repeated unchanged within its server. The caller gets any other redirect.</summary>
    WithinServer,

    /// <summary>The body of a request also goes to other servers.</summary>
    FollowWithBody,
}
