using Orchestrator.Model.Policies;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>A published port has no password, so a preview opens it only with a permit.</summary>
public static class DataPorts
{
    public static IEnumerable<string> Warnings(StackSpec spec, PreviewData data) =>
        from service in spec.Services
        where (data.Volumes.Count > 0 || data.PortsClosed) && service.Ports.Any(port => port.Published > 0)
        select $"service {service.Name}: " + (data.PortsClosed
            ? "its ports stay closed, because they have no password; "
                + $"`orc stack allow {PreviewNames.RootOf(spec.Name)} {DataPermits.Ports}` opens them"
            : "its published ports show the copied data without a password");
}
