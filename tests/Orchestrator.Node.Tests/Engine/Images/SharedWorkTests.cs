using Orchestrator.Engine.Images;
using Xunit;

namespace Orchestrator.Tests.Engine.Images;

public sealed class SharedWorkTests
{
    [Fact]
    public async Task The_first_caller_gets_a_report_from_the_very_start_of_the_work()
    {
        const int rounds = 200_000;
        var (shared, reports) = (new SharedWork<int, int>(), new Counter());

        await Parallel.ForAsync(0, rounds, async (key, stop) => await shared.RunAsync(key, reports, ReportAsync, stop));

        Assert.Equal(rounds, reports.Count);
    }

    private static Task ReportAsync(IProgress<int> progress, CancellationToken cancellation)
    {
        progress.Report(1);
        return Task.CompletedTask;
    }

    private sealed class Counter : IProgress<int>
    {
        private int _count;

        public int Count => _count;

        public void Report(int value) => Interlocked.Add(ref _count, value);
    }
}
