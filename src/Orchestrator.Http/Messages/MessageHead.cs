using System.Text;

namespace Orchestrator.Http.Messages;

/// <summary>
/// The first line and the headers of a message. They are stored as positions in the buffer in which they arrived. The
/// object is reused for the next message.
/// </summary>
internal sealed class MessageHead
{
    private HeaderLine[] _lines = new HeaderLine[16];

    /// <summary>The buffer to which all positions refer.</summary>
    public byte[] Buffer { get; private set; } = [];

    /// <summary>The position after the headers, where the body begins.</summary>
    public int End { get; set; }

    public int Count { get; private set; }

    public ReadOnlySpan<HeaderLine> Lines => _lines.AsSpan(0, Count);

    /// <summary>The minor version: 1 for HTTP/1.1, and 0 for HTTP/1.0.</summary>
    public int Minor { get; set; }

    /// <summary>The position of the first line.</summary>
    public Range LineAt { get; set; }

    /// <summary>The position of a request's method.</summary>
    public Range MethodAt { get; set; }

    /// <summary>
    /// The position of the target in the first line of a request, or of the reason in that of a response.
    /// </summary>
    public Range TextAt { get; set; }

    /// <summary>The status code of a response.</summary>
    public int Status { get; set; }

    /// <summary>If the message is invalid, this describes the problem for its sender.</summary>
    public string Error { get; set; } = "";

    public ReadOnlySpan<byte> Line => Buffer.AsSpan(LineAt);

    public ReadOnlySpan<byte> Method => Buffer.AsSpan(MethodAt);

    public ReadOnlySpan<byte> Text => Buffer.AsSpan(TextAt);

    public ReadOnlySpan<byte> Name(in HeaderLine line) => Buffer.AsSpan(line.Start, line.NameLength);

    public ReadOnlySpan<byte> Value(in HeaderLine line) => Buffer.AsSpan(line.ValueStart, line.ValueLength);

    /// <summary>Returns the value of the first header of this kind, or an empty span if there is none.</summary>
    public ReadOnlySpan<byte> Value(HeaderKind kind)
    {
        foreach (ref readonly var line in Lines)
            if (line.Kind == kind)
                return Value(line);
        return default;
    }

    /// <summary>Returns the value of the first header with this name, or an empty span if there is none.</summary>
    public ReadOnlySpan<byte> Value(ReadOnlySpan<byte> name)
    {
        foreach (ref readonly var line in Lines)
            if (System.Text.Ascii.EqualsIgnoreCase(Name(line), name))
                return Value(line);
        return default;
    }

    public int CountOf(HeaderKind kind)
    {
        var count = 0;
        foreach (ref readonly var line in Lines)
            count += line.Kind == kind ? 1 : 0;
        return count;
    }

    public void Begin(byte[] buffer)
    {
        (Buffer, Count, End, Status, Minor, Error) = (buffer, 0, 0, 0, 0, "");
        (LineAt, MethodAt, TextAt) = (default, default, default);
    }

    public void Add(in HeaderLine line)
    {
        if (Count == _lines.Length)
            Array.Resize(ref _lines, Count * 2);
        _lines[Count++] = line;
    }

    /// <summary>True for gRPC, which needs HTTP/2 up to the replica. gRPC-Web also works over HTTP/1.</summary>
    public bool IsGrpc => Value(HeaderKind.ContentType) is { Length: >= 16 } type
        && Ascii.EqualsIgnoreCase(type[..16], "application/grpc"u8)
        && (type.Length == 16 || type[16] is (byte)'+' or (byte)';');
}
