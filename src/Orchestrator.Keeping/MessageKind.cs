namespace Orchestrator.Keeping;

/// <summary>
/// The kinds of messages between a container engine and the keeper, the process that supervises its containers. The
/// first byte of a message is its kind. The fields of the record with the same name follow.
/// </summary>
public enum MessageKind : byte
{
    /// <summary>
    /// The engine sends this to start and watch containers by this connection. The keeper answers with
    /// <see cref="Welcome"/>, one <see cref="Kept"/> for each container, and <see cref="Listed"/>.
    /// </summary>
    Hello = 1,
    Welcome,

    /// <summary>The keeper lists a container that runs or is being started.</summary>
    Kept,

    /// <summary>The keeper has listed all containers. Messages about new events follow.</summary>
    Listed,

    /// <summary>
    /// The engine asks the keeper to start a container. The answer is <see cref="Started"/> or <see cref="Failed"/>,
    /// and later <see cref="Ended"/> when the container has ended.
    /// </summary>
    Start,
    Started,
    Failed,
    Ended,

    /// <summary>
    /// The client wants to use this connection for the stdin, stdout and stderr of one container. The answer is
    /// <see cref="Attached"/> or <see cref="Refused"/>.
    /// </summary>
    Attach,
    Attached,

    /// <summary>The keeper refuses a request. The message contains the reason.</summary>
    Refused,

    /// <summary>An attached client sends bytes for the container's stdin or terminal.</summary>
    Input,

    /// <summary>An attached client has no more input.</summary>
    InputEnd,

    /// <summary>The keeper sends new output of the container to an attached client.</summary>
    Output,
    Errors,

    /// <summary>
    /// The keeper tells an attached client how many bytes of output are missing here, because the client read too
    /// slowly.
    /// </summary>
    Gap,

    /// <summary>Changes the size of a container's terminal. The engine and attached clients may send this.</summary>
    Resize,

    /// <summary>
    /// The engine asks the keeper to replace its own program by the program at the path in this message. Containers and
    /// connections are not interrupted.
    /// </summary>
    Upgrade,

    /// <summary>
    /// The engine renews the leases of all containers. A lease is the time that a container may run without a renewal.
    /// When it is over, the keeper kills the container. Keepers before protocol version 2 do not know this message.
    /// </summary>
    Renew,

    /// <summary>
    /// The engine renews the lease of one container. Keepers before protocol version 4 do not know this message.
    /// </summary>
    RenewOne,

    /// <summary>
    /// The engine is about to freeze a container, and names the time at which the keeper thaws it. The time 0 takes
    /// that back. Keepers before protocol version 5 do not know this message.
    /// </summary>
    ThawAt,
}
