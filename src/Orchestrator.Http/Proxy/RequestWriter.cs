using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>Writes the first line and the headers of a request for a replica.</summary>
internal static class RequestWriter
{
    public static void Write(ByteWriter writer, Request request, ForwardingHeaders forwarding)
    {
        var head = request.Head;
        writer.Write(head.Method);
        writer.Write(" "u8);
        writer.Write(request.Target.IsEmpty || request.Target[0] == '?' ? "/"u8 : default);
        writer.Write(request.Target);
        writer.Write(" HTTP/1.1\r\n"u8);
        if (request.ReplacesHost || head.CountOf(HeaderKind.Host) == 0)
            WriteHost(writer, request.Authority);
        foreach (ref readonly var line in head.Lines)
            if (Passes(request, line, forwarding))
                WriteLine(writer, head, line);
        if (request.IsUpgrade)
            writer.Write("Connection: Upgrade\r\n"u8);
        forwarding.Write(writer, head, request.Authority);
        writer.Write("\r\n"u8);
    }

    private static void WriteLine(ByteWriter writer, MessageHead head, in HeaderLine line)
    {
        if (!SharedLogins.AreIn(head.Name(line), head.Value(line)))
        {
            writer.Write(head.Buffer.AsSpan(line.Start, line.End - line.Start));
            writer.Write("\r\n"u8);
        }
        else if (SharedLogins.RemoveFrom(head.Value(line)) is { Length: > 0 } others)
            writer.WriteLatin1($"Cookie: {others}\r\n");
    }

    private static void WriteHost(ByteWriter writer, ReadOnlySpan<byte> host)
    {
        writer.Write("Host: "u8);
        writer.Write(host);
        writer.Write("\r\n"u8);
    }

    private static bool Passes(Request request, in HeaderLine line, ForwardingHeaders forwarding) => line.Kind switch
    {
        HeaderKind.Other => !request.HasNamedHeaders || !Tokens.IsNamed(request.Head, request.Head.Name(line)),
        HeaderKind.Host => !request.ReplacesHost,
        HeaderKind.Connection or HeaderKind.HopByHop => false,
        HeaderKind.Upgrade => request.IsUpgrade,
        HeaderKind.Forwarding => forwarding.Passes(request.Head.Name(line)),
        _ => true,
    };
}
