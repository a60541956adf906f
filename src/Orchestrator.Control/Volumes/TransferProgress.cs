using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>Reports the progress of copying a volume to the waiting client, a few times a second.</summary>
internal sealed class TransferProgress(IServerStreamWriter<VolumeProgress> responses)
{
    private const int PeriodMs = 200;

    private VolumeProgress _now = new();
    private long _toldMs;

    /// <summary>Returns a progress for which no client waits.</summary>
    public static TransferProgress Unwatched() => new TransferProgress(new NoClient());

    public Task BeginAsync(string step, CancellationToken cancellation)
    {
        _now = new VolumeProgress { Step = step };
        return responses.WriteAsync(_now.Clone(), cancellation);
    }

    /// <summary>Begins a step, unless it is the present one.</summary>
    public Task ContinueAsync(string step, CancellationToken cancellation) =>
        step == _now.Step ? Task.CompletedTask : BeginAsync(step, cancellation);

    public async Task ReportAsync(VolumeData data, CancellationToken cancellation)
    {
        _now.SizeBytes = data.KindCase == VolumeData.KindOneofCase.SizeBytes ? data.SizeBytes : _now.SizeBytes;
        _now.Bytes += data.Tar.Length;
        if (Environment.TickCount64 - _toldMs < PeriodMs)
            return;
        _toldMs = Environment.TickCount64;
        await responses.WriteAsync(_now.Clone(), cancellation);
    }

    public Task EndAsync(string step, VolumeSum sum, string left, CancellationToken cancellation) =>
        responses.WriteAsync(new VolumeProgress { Step = step, Bytes = _now.Bytes, SizeBytes = _now.SizeBytes, Sum = sum, Left = left }, cancellation);

    private sealed class NoClient : IServerStreamWriter<VolumeProgress>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(VolumeProgress message) => Task.CompletedTask;

        public Task WriteAsync(VolumeProgress message, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
