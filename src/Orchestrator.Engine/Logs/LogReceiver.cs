namespace Orchestrator.Engine.Logs;

/// <param name="Address">Its scheme is udp, tcp, tcp+tls, unix, unixgram or journald.</param>
/// <param name="AuthorityPath">A file with trusted certificates. If it is empty, those of the machine count.</param>
public sealed record LogReceiver(Uri Address, string AuthorityPath = "", bool SkipsCheck = false)
{
    public override string ToString() => Address.Scheme == "journald" ? "journald" : $"{Address}".TrimEnd('/');
}
