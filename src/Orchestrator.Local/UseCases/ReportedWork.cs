using System.Threading.Channels;

namespace Orchestrator.Local.UseCases;

/// <summary>Runs work and sends its progress to a client. If the client reads too slowly, old reports are dropped, so
/// that the work need not wait.</summary>
internal static class ReportedWork
{
    private const int UnsentReportsMax = 256;

    public static async Task<TResult> RunAsync<TReport, TResult>(
        Func<IProgress<TReport>, Task<TResult>> work, Func<TReport, Task> send, CancellationToken stop)
    {
        var reports = Channel.CreateBounded<TReport>(
            new BoundedChannelOptions(UnsentReportsMax) { FullMode = BoundedChannelFullMode.DropOldest });
        var result = RunAsync(work, reports.Writer);
        await foreach (var report in reports.Reader.ReadAllAsync(stop))
            await send(report);
        return await result;
    }

    private static async Task<TResult> RunAsync<TReport, TResult>(
        Func<IProgress<TReport>, Task<TResult>> work, ChannelWriter<TReport> reports)
    {
        try
        {
            return await work(new Progress<TReport>(reports));
        }
        finally
        {
            reports.Complete();
        }
    }

    // Do not use .NET's own Progress<T>. It reports on other threads, so a client could get an old report after a newer
    // one.
    private sealed class Progress<TReport>(ChannelWriter<TReport> writer) : IProgress<TReport>
    {
        public void Report(TReport value) => writer.TryWrite(value);
    }
}
