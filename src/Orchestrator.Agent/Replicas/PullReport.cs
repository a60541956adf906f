using System.Globalization;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;

namespace Orchestrator.Agent.Replicas;

/// <summary>Reports the progress of all layers of a pull in one message per second.</summary>
internal sealed class PullReport(Action<string> report, TimeProvider time) : IProgress<PullProgress>
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<Digest, PullProgress> _layers = [];
    private long _reportedAt = time.GetTimestamp();

    public void Report(PullProgress value)
    {
        string message;
        lock (_lock)
        {
            // Downloading and unpacking both count from zero, so only the larger number is progress.
            var before = _layers.GetValueOrDefault(value.Layer)?.Bytes ?? 0;
            _layers[value.Layer] = value with { Bytes = Math.Max(before, value.Bytes) };
            if (time.GetElapsedTime(_reportedAt) < s_pause)
                return;
            _reportedAt = time.GetTimestamp();
            message = Describe([.. _layers.Values]);
        }
        report(message);
    }

    private static string Describe(PullProgress[] layers) => string.Create(
        CultureInfo.InvariantCulture,
        $"pulling: {layers.Count(l => l.Stage == PullStage.Done)} of {layers.Length} layers, "
        + $"{layers.Sum(l => l.Bytes) >> 20} of {layers.Sum(l => l.Total) >> 20} MiB");
}
