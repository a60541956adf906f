namespace Orchestrator.Model.Doctor;

/// <summary>Notes the machines whose updates wait for a reboot. Everything still works, so this fails no script.
/// </summary>
public static class RebootChecks
{
    public static IEnumerable<Finding> Of(IEnumerable<ExaminedNode> nodes, IEnumerable<ExaminedServer> servers) =>
        nodes.Where(node => node.Facts?.Machine?.NeedsReboot == true).Select(node => node.Hostname)
            .Union(servers.Where(server => server.Facts?.NeedsReboot == true).Select(server => server.Member.Hostname))
            .Order(StringComparer.Ordinal)
            .Select(name => Create(name, $"reboot it; `orc doctor --without {name}` tells what would wait meanwhile"));

    public static IEnumerable<Finding> Of(string machine, MachineFacts facts) =>
        facts.NeedsReboot ? [Create(machine, "reboot it")] : [];

    private static Finding Create(string machine, string remedy) => new Finding
    {
        Machine = machine, Subject = "reboot", Remedy = remedy,
        Problem = "an update needs a reboot of this machine (/run/reboot-required)",
    };
}
