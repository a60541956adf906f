using Orchestrator.Engine.Stats;
using Orchestrator.Local.UseCases;
using Xunit;

namespace Orchestrator.Tests.Agent.Local.UseCases;

public sealed class ContainerProcessesTests
{
    [Fact]
    public void Processes_have_the_columns_of_ps()
    {
        var started = new DateTimeOffset(2026, 1, 31, 12, 5, 0, TimeSpan.Zero);
        var row = new ProcessRow(12, 1, 33, started, TimeSpan.FromSeconds(61), "?", "nginx -g x");
        var shown = ContainerProcesses.Show([row], TimeZoneInfo.Utc);
        Assert.Equal(["UID", "PID", "PPID", "STIME", "TTY", "TIME", "CMD"], shown.Titles);
        Assert.Equal(["33", "12", "1", "12:05", "?", "00:01:01", "nginx -g x"], Assert.Single(shown.Processes).Fields);
    }
}
