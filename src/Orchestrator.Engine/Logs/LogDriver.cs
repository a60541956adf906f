namespace Orchestrator.Engine.Logs;

/// <summary>Tells where a copy of each line of a container goes.</summary>
/// <param name="Name">The name by which users know the container.</param>
/// <param name="Facility">The number of a facility of syslog.</param>
public sealed record LogDriver(LogReceiver Receiver, string Name, string Tag, int Facility, bool IsRfc3164);

/// <param name="Address">Its scheme is udp, tcp, tcp+tls, unix, unixgram or journald.</param>
/// <param name="AuthorityPath">A file with trusted certificates. If it is empty, those of the machine count.</param>
public sealed record LogReceiver(Uri Address, string AuthorityPath = "", bool SkipsCheck = false)
{
    public override string ToString() => Address.Scheme == "journald" ? "journald" : $"{Address}".TrimEnd('/');
}
