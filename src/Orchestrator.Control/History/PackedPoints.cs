using System.Buffers.Binary;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Control.History;

/// <summary>The bytes of a step on disk. A mask of 32 bits tells which numbers follow, as floats in little-endian
/// order. Values of 0, and peaks that equal their value, are left out.</summary>
internal static class PackedPoints
{
    private const int FirstPeak = 16;

    public static byte[] Pack(IReadOnlyList<float> values, IReadOnlyList<float> peaks)
    {
        Span<byte> bytes = stackalloc byte[4 + 8 * Subjects.Metrics];
        var (mask, length) = (0, 4);
        for (var i = 0; i < Math.Min(values.Count, Subjects.Metrics); i++)
        {
            if (values[i] != 0)
                Append(bytes, i, values[i]);
            if (peaks[i] != values[i])
                Append(bytes, FirstPeak + i, peaks[i]);
        }
        BinaryPrimitives.WriteInt32LittleEndian(bytes, mask);
        return bytes[..length].ToArray();

        void Append(Span<byte> to, int bit, float number)
        {
            BinaryPrimitives.WriteSingleLittleEndian(to[length..], number);
            (mask, length) = (mask | (1 << bit), length + 4);
        }
    }

    /// <summary>Damaged bytes give wrong numbers, and no error.</summary>
    public static MetricPoint Unpack(byte[] bytes, long atMs)
    {
        var (point, mask, at) =
            (new MetricPoint { AtMs = atMs }, bytes.Length < 4 ? 0 : BitConverter.ToInt32(bytes), 0);
        for (var i = 0; i < Subjects.Metrics; i++)
        {
            point.Values.Add(Next(i) ?? 0);
            point.Peaks.Add(Next(FirstPeak + i) ?? point.Values[i]);
        }
        return point;

        float? Next(int bit) => (mask & (1 << bit)) != 0 && (at += 4) + 4 <= bytes.Length
            && BitConverter.ToSingle(bytes, at) is var number && float.IsFinite(number) ? number : null;
    }

    public static MetricPoint Merge(IReadOnlyList<MetricPoint> points, long atMs)
    {
        var merged = new MetricPoint { AtMs = atMs };
        for (var i = 0; i < Subjects.Metrics; i++)
        {
            merged.Values.Add(Merge(points, (Metric)i));
            merged.Peaks.Add(points.Max(point => point.Peaks[i]));
        }
        return merged;
    }

    // A step without requests has no latency, so latencies are weighted by the requests.
    private static float Merge(IReadOnlyList<MetricPoint> points, Metric metric) => metric switch
    {
        Metric.Restarts or Metric.OomKills => points.Sum(point => point.Values[(int)metric]),
        Metric.Latency or Metric.LatencyHigh => points.Sum(p => p.Values[(int)metric] * p.Values[(int)Metric.Requests])
            / Math.Max(float.Epsilon, points.Sum(point => point.Values[(int)Metric.Requests])),
        _ => points.Average(point => point.Values[(int)metric]),
    };
}
