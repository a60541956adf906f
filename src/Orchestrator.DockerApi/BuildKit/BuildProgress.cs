using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Threading.Channels;
using Google.Protobuf;
using Orchestrator.Engine.Building;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Words the steps of a build as BuildKit does, and keeps them until the client reads them.</summary>
internal sealed class BuildProgress(string buildId, TimeProvider time)
{
    // Further output is dropped while the client does not read, but never the state of a step.
    private const long UnsentBytesMost = 64 << 20;
    private const string Settings = "[internal] check the settings";

    private readonly Channel<Progress> _unsent = Channel.CreateUnbounded<Progress>();
    private readonly ConcurrentDictionary<string, Moment> _started = [];
    private long _unsentBytes;

    public async IAsyncEnumerable<Progress> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var progress in _unsent.Reader.ReadAllAsync(cancellation))
        {
            Interlocked.Add(ref _unsentBytes, -progress.Outputs.Sum(output => output.Data.Length));
            yield return progress;
        }
    }

    public void Report(StepReport report)
    {
        var stage = report.Stage.All(char.IsAsciiDigit) ? $"stage-{report.Stage}" : report.Stage;
        var place = report.Number > 0 ? $"{stage} {report.Number}/{Math.Max(report.Number, report.Count)}" : stage;
        var step = Describe($"{report.Id}", $"[{place}] {report.Text}", hasEnded: report.State != StepState.Running);
        step.Cached = report.State == StepState.Cached;
        step.Error = report.State == StepState.Cancelled ? "context canceled" : report.Error;
        Send(step, report.Total > 0 ? "downloading" : null, report.Bytes, report.Total);
    }

    /// <summary>Shows work that is no step of the Dockerfile, with the number of bytes that it has moved.</summary>
    public async Task ShowAsync(string name, string what, Func<Task<long>> work)
    {
        var id = Guid.NewGuid().ToString();
        Send(Describe(id, name, hasEnded: false), null, 0, 0);
        var bytes = 0L;
        try
        {
            bytes = await work();
        }
        finally
        {
            Send(Describe(id, name, hasEnded: true), what, bytes, 0);
        }
    }

    public void Write(int step, ReadOnlySpan<byte> data, bool isError)
    {
        if (Interlocked.Read(ref _unsentBytes) > UnsentBytesMost)
            return;
        Interlocked.Add(ref _unsentBytes, data.Length);
        var output = new ProgressOutput
        {
            Step = IdOf($"{step}"), Time = Now(), Stream = isError ? 2 : 1, Data = ByteString.CopyFrom(data),
        };
        _unsent.Writer.TryWrite(new Progress { Outputs = { output } });
    }

    public void Warn(string message) => _unsent.Writer.TryWrite(new Progress
    {
        Steps = { Describe(Settings, Settings, hasEnded: true) },
        Warnings = { new ProgressWarning { Step = IdOf(Settings), Level = 1, Text = message } },
    });

    public void End() => _unsent.Writer.TryComplete();

    private void Send(ProgressStep step, string? count, long bytes, long total)
    {
        var progress = new Progress { Steps = { step } };
        if (count is not null)
            progress.Counts.Add(new ProgressCount
            {
                Name = count, Step = step.Id, Bytes = bytes, Total = total, Time = Now(), Started = step.Started,
                Ended = step.Ended,
            });
        _unsent.Writer.TryWrite(progress);
    }

    private ProgressStep Describe(string key, string name, bool hasEnded) => new ProgressStep
    {
        Id = IdOf(key), Name = name, Started = _started.GetOrAdd(key, _ => Now()), Ended = hasEnded ? Now() : null,
    };

    private string IdOf(string key) =>
        $"{Digest.FromHash(SHA256.HashData(Encoding.UTF8.GetBytes($"{buildId} {key}")))}";

    private Moment Now()
    {
        var ms = time.GetUtcNow().ToUnixTimeMilliseconds();
        return new Moment { Seconds = ms / 1000, Nanos = (int)(ms % 1000) * 1_000_000 };
    }
}
