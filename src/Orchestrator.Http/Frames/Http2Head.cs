using System.Buffers;
using System.Text;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Frames;

/// <summary>
/// Collects the headers of an HTTP/2 request and writes them in the form of HTTP/1.1. The same parser and rules then
/// apply to all requests.
/// </summary>
internal sealed class Http2Head(int sizeMax)
{
    private static readonly SearchValues<byte> s_notInValues = SearchValues.Create("\r\n\0"u8);
    private static readonly SearchValues<byte> s_inNames =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789abcdefghijklmnopqrstuvwxyz"u8);

    private static readonly byte[] s_get = "GET"u8.ToArray(), s_root = "/"u8.ToArray();

    private readonly ByteWriter _fields = new(), _cookies = new();
    private byte[] _method = [], _path = [], _authority = [];
    private bool _hasHost, _hasLength, _hasScheme, _hasFields;
    private int _size;

    /// <summary>The reason to refuse the request; null if no problem was found.</summary>
    public string? Error { get; private set; }

    /// <summary>True if the headers are too long. Those beyond the limit were discarded.</summary>
    public bool IsTooLong => _size > sizeMax;

    /// <summary>True if the headers may follow a body.</summary>
    public bool AreTrailers => Error is null && !_hasScheme && _method.Length + _path.Length + _authority.Length == 0;

    /// <summary>True if the header can be written as a line of HTTP/1.1 without changing its meaning.</summary>
    public static bool IsField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        !name.ContainsAnyExcept(s_inNames) && !value.ContainsAny(s_notInValues);

    public void Begin()
    {
        _fields.Clear();
        _cookies.Clear();
        (_method, _path, _authority, _hasHost, _hasLength, _size, Error) = ([], [], [], false, false, 0, null);
        (_hasScheme, _hasFields) = (false, false);
    }

    public void Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        _size += IsTooLong ? 0 : name.Length + value.Length + 4;
        if (IsTooLong)
            return;
        if (value.ContainsAny(s_notInValues))
            Error ??= "a header contains a control character";
        else if (name[0] == ':')
            AddPseudo(name, value);
        else if (name.ContainsAnyExcept(s_inNames))
            Error ??= "a header has an invalid name";
        else
            AddField(name, value);
    }

    /// <summary>Writes the request. If <paramref name="hasBody"/> is true, a body follows the headers.</summary>
    public void Write(ByteWriter writer, bool hasBody)
    {
        if (_method.Length == 0 || !_hasScheme || _path is not ([(byte)'/', ..] or [(byte)'*']))
            Error ??= "the method, the scheme or the path is missing";
        writer.Write(_method);
        writer.Write(" "u8);
        writer.Write(_path);
        writer.Write(" HTTP/1.1\r\n"u8);
        if (!_hasHost)
            writer.WriteHeader("host"u8, _authority);
        writer.Write(_fields.Written.Span);
        if (_cookies.Length > 0)
            writer.WriteHeader("cookie"u8, _cookies.Written.Span);
        if (hasBody && !_hasLength)
            writer.Write("transfer-encoding: chunked\r\n"u8);
        else if (!hasBody && !_hasLength && !IsUsuallyWithoutBody())
            writer.Write("content-length: 0\r\n"u8);
        writer.Write("\r\n"u8);
        _fields.Release();
        _cookies.Release();
    }

    private bool IsUsuallyWithoutBody() =>
        _method.AsSpan().SequenceEqual("GET"u8) || _method.AsSpan().SequenceEqual("HEAD"u8)
        || _method.AsSpan().SequenceEqual("OPTIONS"u8);

    private void AddPseudo(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        if (_hasFields)
            Error ??= "a header that begins with a colon comes too late";
        else if (name.SequenceEqual(":method"u8) && _method.Length == 0)
            _method = Known(value, "GET"u8, s_get);
        else if (name.SequenceEqual(":path"u8) && _path.Length == 0)
            _path = Known(value, "/"u8, s_root);
        else if (name.SequenceEqual(":authority"u8) && _authority.Length == 0)
            _authority = value.ToArray();
        else if (name.SequenceEqual(":scheme"u8) && !_hasScheme)
            _hasScheme = true;
        else
            Error ??= "a header that begins with a colon is unknown or comes twice";
    }

    private static byte[] Known(ReadOnlySpan<byte> value, ReadOnlySpan<byte> common, byte[] shared) =>
        value.SequenceEqual(common) ? shared : value.ToArray();

    private void AddField(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        _hasFields = true;
        switch (HeaderKinds.Of(name))
        {
            case HeaderKind.Connection or HeaderKind.TransferEncoding or HeaderKind.Upgrade:
            case HeaderKind.HopByHop when name.Length > 2 || !Ascii.EqualsIgnoreCase(value, "trailers"u8):
                Error ??= "a header is not allowed in HTTP/2";
                return;
            case HeaderKind.Host when _authority.Length > 0:
                return;
            case HeaderKind.Host:
                _hasHost = true;
                break;
            case HeaderKind.ContentLength:
                _hasLength = true;
                break;
            // Join the cookies into one header for HTTP/1.1, because browsers send each cookie in its own header.
            case HeaderKind.Other when name.SequenceEqual("cookie"u8):
                _cookies.Write(_cookies.Length > 0 ? "; "u8 : default);
                _cookies.Write(value);
                return;
            default:
                break;
        }
        _fields.WriteHeader(name, value);
    }
}
