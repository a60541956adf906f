using System.Text;

namespace Orchestrator.Http.Messages;

/// <summary>Recognizes headers by their names, in upper or lower case.</summary>
internal static class HeaderKinds
{
    public static HeaderKind Of(ReadOnlySpan<byte> name) => name.Length switch
    {
        2 when Is(name, "te"u8) => HeaderKind.HopByHop,
        4 when Is(name, "host"u8) => HeaderKind.Host,
        6 when Is(name, "expect"u8) => HeaderKind.Expect,
        7 => OfSeven(name),
        9 when IsLike(name, "forwarded"u8) || IsLike(name, "x-real-ip"u8) => HeaderKind.Forwarding,
        10 => OfTen(name),
        12 when Is(name, "content-type"u8) => HeaderKind.ContentType,
        14 when Is(name, "content-length"u8) => HeaderKind.ContentLength,
        14 when Is(name, "http2-settings"u8) => HeaderKind.HopByHop,
        16 when Is(name, "proxy-connection"u8) => HeaderKind.HopByHop,
        17 when Is(name, "transfer-encoding"u8) => HeaderKind.TransferEncoding,
        > 12 when IsLike(name[..12], "x-forwarded-"u8) => HeaderKind.Forwarding,
        _ => HeaderKind.Other,
    };

    private static HeaderKind OfSeven(ReadOnlySpan<byte> name) =>
        Is(name, "upgrade"u8) ? HeaderKind.Upgrade : Is(name, "referer"u8) ? HeaderKind.Referer
        : Is(name, "alt-svc"u8) ? HeaderKind.AltSvc : HeaderKind.Other;

    private static HeaderKind OfTen(ReadOnlySpan<byte> name) =>
        Is(name, "connection"u8) ? HeaderKind.Connection : Is(name, "user-agent"u8) ? HeaderKind.UserAgent
        : Is(name, "keep-alive"u8) ? HeaderKind.HopByHop : HeaderKind.Other;

    private static bool Is(ReadOnlySpan<byte> name, ReadOnlySpan<byte> lower) => Ascii.EqualsIgnoreCase(name, lower);

    // Treat an underscore as a hyphen, because CGI and WSGI programs cannot distinguish X_Forwarded_For from
    // X-Forwarded-For. A client could otherwise forge this header.
    public static bool IsLike(ReadOnlySpan<byte> name, ReadOnlySpan<byte> other)
    {
        if (name.Length != other.Length)
            return false;
        for (var i = 0; i < name.Length; i++)
            if (Fold(name[i]) != Fold(other[i]))
                return false;
        return true;
    }

    private static int Fold(byte letter) => letter == '_' ? '-' : letter | 0x20;
}
