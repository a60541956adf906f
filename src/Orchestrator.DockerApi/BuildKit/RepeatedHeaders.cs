using System.Text;
using Grpc.Core;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Sends a list as one header for each item. .NET would join them with commas, which clients do not split. So
/// each item gets a name of its own with the length of the real one, and the name is replaced in the frame.</summary>
internal static class RepeatedHeaders
{
    public const string Wanted = "followpaths", Ignored = "exclude-patterns";

    // Both lists must fit into one frame.
    private const int ListBytesMost = 7000, FieldBytes = 24, Digits = 4;

    /// <summary>Adds nothing if the list is too long. The client then lists more files than the build needs.</summary>
    public static void Add(Metadata headers, string name, IEnumerable<string> items)
    {
        var values = items.Select(Uri.EscapeDataString).ToList();
        if (values.Count == 0 || values.Sum(value => value.Length + FieldBytes) > ListBytesMost)
            return;
        headers.Add($"{name}-encoded", "1");
        foreach (var (index, value) in values.Index())
            headers.Add(FormattableString.Invariant($"{name[..^Digits]}{index:D4}"), value);
    }

    public static void Restore(Span<byte> frame)
    {
        Restore(frame, Wanted);
        Restore(frame, Ignored);
    }

    // .NET writes such a header as a zero, the length of its name, and the plain name.
    private static void Restore(Span<byte> frame, string name)
    {
        byte[] field = [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name)];
        while (frame.IndexOf(field.AsSpan(..^Digits)) is >= 0 and var start && start + field.Length <= frame.Length)
        {
            field.CopyTo(frame[start..]);
            frame = frame[(start + field.Length)..];
        }
    }
}
