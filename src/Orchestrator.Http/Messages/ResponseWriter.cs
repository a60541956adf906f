namespace Orchestrator.Http.Messages;

/// <summary>Writes the first line and the headers of a replica's response for an HTTP/1 client.</summary>
internal static class ResponseWriter
{
    /// <summary>
    /// Writes a final response. <paramref name="body"/> is the way in which the client finds the end of the body.
    /// <paramref name="isOld"/> is true for a client with HTTP/1.0. <paramref name="invitation"/> is the value of
    /// Alt-Svc, which offers HTTP/3; empty for none.
    /// </summary>
    public static void Write(
        ByteWriter writer, MessageHead head, Framing body, bool keepAlive, bool isOld, ReadOnlySpan<byte> invitation)
    {
        WriteStatus(writer, head);
        var hasNames = Tokens.ReadConnection(head).HasFlag(ConnectionTokens.Names);
        foreach (ref readonly var line in head.Lines)
            if (Passes(head, line, hasNames, body))
                WriteLine(writer, head, line);
        if (body.Kind == BodyKind.Chunked && head.CountOf(HeaderKind.TransferEncoding) == 0)
            writer.Write("Transfer-Encoding: chunked\r\n"u8);
        if (!invitation.IsEmpty && head.CountOf(HeaderKind.AltSvc) == 0)
        {
            writer.Write("Alt-Svc: "u8);
            writer.Write(invitation);
            writer.Write("\r\n"u8);
        }
        writer.Write(!keepAlive ? "Connection: close\r\n\r\n"u8 : isOld
            ? "Connection: keep-alive\r\n\r\n"u8 : "\r\n"u8);
    }

    /// <summary>
    /// Writes an interim response, or one that switches to another protocol. For a switch, the replica's connection
    /// headers are passed on too, because the client needs them to switch.
    /// </summary>
    public static void WriteInterim(ByteWriter writer, MessageHead head)
    {
        WriteStatus(writer, head);
        foreach (ref readonly var line in head.Lines)
            if (head.Status == 101 || line.Kind is not (HeaderKind.Connection or HeaderKind.HopByHop))
                WriteLine(writer, head, line);
        writer.Write("\r\n"u8);
    }

    public static void WriteStatus(ByteWriter writer, MessageHead head)
    {
        writer.Write("HTTP/1.1 "u8);
        writer.Write(head.Status);
        writer.Write(" "u8);
        writer.Write(head.Text);
        writer.Write("\r\n"u8);
    }

    private static void WriteLine(ByteWriter writer, MessageHead head, in HeaderLine line)
    {
        writer.Write(head.Buffer.AsSpan(line.Start, line.End - line.Start));
        writer.Write("\r\n"u8);
    }

    private static bool Passes(MessageHead head, in HeaderLine line, bool hasNames, Framing body) => line.Kind switch
    {
        HeaderKind.Other => !hasNames || !Tokens.IsNamed(head, head.Name(line)),
        HeaderKind.Connection => false,
        HeaderKind.HopByHop => false,
        HeaderKind.TransferEncoding => body.Kind == BodyKind.Chunked,
        _ => true,
    };
}
