using System.Text;

namespace Orchestrator.Http.Messages;

[Flags]
internal enum ConnectionTokens
{
    None = 0,
    Close = 1,
    KeepAlive = 2,
    Upgrade = 4,
    /// <summary>The header contains names of other headers, which apply only to this connection.</summary>
    Names = 8,
}

/// <summary>Parses headers that contain lists, such as "close, upgrade".</summary>
internal static class Tokens
{
    public static ConnectionTokens ReadConnection(MessageHead head)
    {
        var all = ConnectionTokens.None;
        foreach (ref readonly var line in head.Lines)
            if (line.Kind == HeaderKind.Connection)
                all |= Read(head.Value(line));
        return all;
    }

    /// <summary>True if a Connection header of the message names this header.</summary>
    public static bool IsNamed(MessageHead head, ReadOnlySpan<byte> name)
    {
        foreach (ref readonly var line in head.Lines)
            if (line.Kind == HeaderKind.Connection && Contains(head.Value(line), name))
                return true;
        return false;
    }

    private static ConnectionTokens Read(ReadOnlySpan<byte> value)
    {
        var all = ConnectionTokens.None;
        foreach (var range in value.Split((byte)','))
            all |= One(value[range].Trim(" \t"u8));
        return all;
    }

    private static ConnectionTokens One(ReadOnlySpan<byte> token) =>
        Ascii.EqualsIgnoreCase(token, "close"u8) ? ConnectionTokens.Close
        : Ascii.EqualsIgnoreCase(token, "keep-alive"u8) ? ConnectionTokens.KeepAlive
        : Ascii.EqualsIgnoreCase(token, "upgrade"u8) ? ConnectionTokens.Upgrade
        : token.IsEmpty ? ConnectionTokens.None : ConnectionTokens.Names;

    private static bool Contains(ReadOnlySpan<byte> value, ReadOnlySpan<byte> name)
    {
        foreach (var range in value.Split((byte)','))
            if (Ascii.EqualsIgnoreCase(value[range].Trim(" \t"u8), name))
                return true;
        return false;
    }
}
