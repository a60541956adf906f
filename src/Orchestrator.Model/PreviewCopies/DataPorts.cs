using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>A published port has no password, so a preview with copied data or a stranger's code opens it only
/// with a permit.</summary>
public static class DataPorts
{
    public static bool AreClosed(AccountRecords accounts, string preview, PreviewData data, bool isTrusted) =>
        (data.Volumes.Count > 0 || !isTrusted) && !DataPermits.Allow(accounts, preview, DataPermits.Ports);

    public static IEnumerable<string> Warnings(StackSpec spec, PreviewData data) =>
        from service in spec.Services
        where (data.Volumes.Count > 0 || data.PortsClosed) && service.Ports.Any(port => port.Published > 0)
        select $"service {service.Name}: " + (data.PortsClosed
            ? "its ports stay closed, because they have no password; "
                + $"`orc stack allow {PreviewNames.RootOf(spec.Name)} {DataPermits.Ports}` opens them"
            : "its published ports show the copied data without a password");
}
