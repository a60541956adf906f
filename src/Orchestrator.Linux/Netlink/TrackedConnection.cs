using System.Net;

namespace Orchestrator.Linux.Netlink;

/// <summary>A TCP connection in the kernel's table, where it stays for at least ten seconds after its end.</summary>
/// <param name="Id">The kernel's number of the entry.</param>
/// <param name="Client">The address that has opened the connection.</param>
/// <param name="Called">The address to which the client has connected.</param>
/// <param name="AnsweredBy">The address to which the kernel has sent the connection.</param>
/// <param name="IsOpen">True from the first SYN until both sides have closed.</param>
public sealed record TrackedConnection(uint Id, IPAddress Client, IPAddress Called, IPAddress AnsweredBy, bool IsOpen);
