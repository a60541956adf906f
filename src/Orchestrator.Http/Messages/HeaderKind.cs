namespace Orchestrator.Http.Messages;

/// <summary>The headers that this proxy itself uses. All other headers are passed on unchanged.</summary>
internal enum HeaderKind : byte
{
    Other,
    Host,
    ContentLength,
    TransferEncoding,
    Connection,
    Upgrade,
    Expect,
    Referer,
    UserAgent,
    ContentType,
    AltSvc,
    /// <summary>A header that tells where a request comes from, such as X-Forwarded-For.</summary>
    Forwarding,
    /// <summary>A header that applies only to one connection, so that it is not passed on.</summary>
    HopByHop,
}
