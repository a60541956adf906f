using System.Text;

namespace Orchestrator.Http.Messages;

/// <summary>A change of a header. An empty value only removes the header.</summary>
/// <param name="Replaces">False if the header is added beside others with its name.</param>
internal sealed record HeaderEdit(byte[] Name, byte[] Value, bool Replaces)
{
    public static HeaderEdit Set(string name, string value) => Set(name, Encoding.UTF8.GetBytes(value));

    public static HeaderEdit Set(string name, ReadOnlySpan<byte> value) =>
        new(Encoding.ASCII.GetBytes(name), value.ToArray(), Replaces: true);

    public static HeaderEdit Append(string name, string value) => Set(name, value) with { Replaces = false };
}
