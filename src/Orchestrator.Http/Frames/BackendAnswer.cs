using Microsoft.AspNetCore.WebUtilities;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Frames;

/// <summary>Writes the HTTP/2 response of a replica in the form of HTTP/1.1.</summary>
internal sealed class BackendAnswer(BackendRequest request, ByteWriter text)
{
    public const int HeadMax = 256 << 10;

    private readonly ByteWriter _fields = new();
    private int _status;
    private bool _hasBegun, _hasLength, _isBad;
    private long _missing;

    public bool HasEnded { get; private set; }

    public void AddHeader(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        var kind = HeaderKinds.Of(name);
        if (name.SequenceEqual(":status"u8))
            _isBad |= _hasBegun || !int.TryParse(value, out _status);
        else if (!Http2Head.IsField(name, value) || kind == HeaderKind.TransferEncoding || _fields.Length > HeadMax)
            _isBad = true;
        // A response with a length could not have trailers.
        else if (kind != HeaderKind.ContentLength || !(request.IsGrpc || _hasBegun))
        {
            _hasLength |= kind == HeaderKind.ContentLength && long.TryParse(value, out _missing);
            _fields.WriteHeader(name, value);
        }
    }

    /// <returns>False if the headers are malformed.</returns>
    public bool TryEndHeaders(bool isLast)
    {
        if (_isBad || (_hasBegun ? !isLast : _status < (isLast ? 200 : 100)))
            return false;
        if (_hasBegun)
            End();
        else
            WriteHead(isLast);
        _fields.Release();
        return !isLast || _missing <= 0;
    }

    public bool TryAddData(ReadOnlySpan<byte> data, bool isLast)
    {
        _missing -= data.Length;
        if (!_hasBegun || (_hasLength && (isLast ? _missing != 0 : _missing < 0)))
            return false;
        if (_hasLength)
            text.Write(data);
        else
            text.WriteChunk(data);
        if (isLast)
            End();
        return true;
    }

    private void WriteHead(bool isLast)
    {
        var mayHaveBody = _status is >= 200 and not (204 or 304) && !request.Head.Method.SequenceEqual("HEAD"u8);
        text.WriteLatin1($"HTTP/1.1 {_status} {ReasonPhrases.GetReasonPhrase(_status)}\r\n");
        text.Write(_fields.Written.Span);
        if (mayHaveBody && !_hasLength)
            text.Write(isLast ? "content-length: 0\r\n"u8 : "transfer-encoding: chunked\r\n"u8);
        text.Write("\r\n"u8);
        (_hasBegun, _missing) = (_status >= 200, mayHaveBody ? _missing : 0);
        HasEnded = _hasBegun && (isLast || !mayHaveBody);
    }

    private void End()
    {
        HasEnded = true;
        if (!_hasLength)
            text.Write([.. "0\r\n"u8, .. _fields.Written.Span, .. "\r\n"u8]);
    }
}
