using System.Globalization;
using Orchestrator.Engine.Stats;
using Orchestrator.Model;

namespace Orchestrator.Local.UseCases;

/// <summary>Lists the processes of a container, as `ps -ef` does.</summary>
internal sealed class ContainerProcesses(LocalTable table, ContainerNames names)
{
    private static readonly string[] s_titles = ["UID", "PID", "PPID", "STIME", "TTY", "TIME", "CMD"];

    public TopResponse Get(string name)
    {
        var pids = table.Around.Engine.CgroupOf(names.Find(name).Running).Processes;
        return Show(ProcessTable.Of(pids), TimeZoneInfo.Local);
    }

    internal static TopResponse Show(IEnumerable<ProcessRow> rows, TimeZoneInfo zone) => new()
    {
        Titles = { s_titles },
        Processes = { rows.Select(r => new TopProcess { Fields = { Fields(r, zone) } }) },
    };

    private static string[] Fields(ProcessRow row, TimeZoneInfo zone) =>
    [
        Number(row.Uid), Number(row.Pid), Number(row.Parent),
        TimeZoneInfo.ConvertTime(row.Started, zone).ToString("HH:mm", CultureInfo.InvariantCulture), row.Terminal,
        row.CpuTime.ToString("hh\\:mm\\:ss", CultureInfo.InvariantCulture), row.Command,
    ];

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);
}
