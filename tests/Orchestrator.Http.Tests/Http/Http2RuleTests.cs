using System.Text;
using CsCheck;
using Orchestrator.Http.Frames;
using Xunit;
using static Orchestrator.Tests.Http.RawFrames;

namespace Orchestrator.Tests.Http;

/// <summary>The rules of RFC 9113 for a server, by section. Each case names the first reaction of the node.</summary>
public sealed class Http2RuleTests
{
    private const FrameFlags Whole = FrameFlags.EndHeaders | FrameFlags.EndStream;
    private const string Ok = "200", Bad = "400", Protocol = "GoAway Protocol", Size = "GoAway FrameSize";
    private const string Compression = "GoAway Compression", Flow = "GoAway FlowControl", Closed = "Reset StreamClosed";
    private const string Most = "\u007f\u00ff\u00ff\u00ff";

    // The replica answers only "/".
    private static readonly string s_get = Headers(1, "GET", "/", true), s_block = s_get[FrameHeader.Size..],
        s_waiting = Headers(1, "GET", "/wait", true), s_open = Headers(1, "POST", "/wait", false),
        s_begun = Frame(FrameType.Headers, FrameFlags.EndStream, 1, s_block);

    private static readonly Dictionary<string, (string Sent, string Reaction)> s_cases = new()
    {
        ["3.4 a wrong preface"] = ("PRI * HTTP/2.0\r\n\r\nXX\r\n\r\n", Protocol),
        ["3.4 no settings"] = (Preface + s_get, Protocol),
        ["4.1 unknown flags"] = (Frame(FrameType.Headers, Whole | (FrameFlags)0x50, 1, s_block), Ok),
        ["4.1 the reserved bit"] = (Frame(FrameType.Headers, Whole, int.MinValue + 1, s_block), Ok),
        ["4.2 a large frame"] = (s_open + Of(FrameType.Data, 1, new string('a', 16_385)), Size),
        ["4.3 an unknown index"] = (Request("\u00ff\u0010"), Compression),
        ["4.3 a late table size"] = (Request(s_block + " "), Compression),
        ["4.3 a frame within headers"] = (s_begun + Of(FrameType.Ping, 0, "12345678"), Protocol),
        ["4.3.1 a smaller table"] = (Setting(1, "\0\0\0\0") + s_get, "table size"),
        ["5.1 data when idle"] = (Of(FrameType.Data, 1, "a"), Protocol),
        ["5.1 a reset when idle"] = (Of(FrameType.Reset, 1, "\0\0\0\b"), Protocol),
        ["5.1 the early reset of grpcio"] = (s_get + Of(FrameType.Reset, 3, "\0\0\0\b"), Ok),
        ["5.1 a window when idle"] = (Of(FrameType.WindowUpdate, 1, "\0\0\0a"), Protocol),
        ["5.1 data when half closed"] = (s_waiting + Of(FrameType.Data, 1, "a"), Closed),
        ["5.1 headers when half closed"] = (s_waiting + s_waiting, "GoAway StreamClosed"),
        ["5.1 data after a reset"] = (s_open + Of(FrameType.Reset, 1, "\0\0\0\b") + Of(FrameType.Data, 1, "a"), Closed),
        ["5.1.1 an even stream"] = (Headers(2, "GET", "/", true), Protocol),
        ["5.1.1 a lower stream"] = (Headers(5, "GET", "/wait", true) + s_get, Protocol),
        ["5.1.2 too many streams"] = (
            string.Concat(Enumerable.Range(0, 129).Select(i => Headers((2 * i) + 1, "GET", "/wait", true))),
            "Reset Refused"),
        ["5.3 priorities"] = (Of(FrameType.Priority, 7, "\0\0\0\0a") + s_get, Ok),
        ["5.5 an unknown frame"] = (Of((FrameType)0x77, 0, "abc") + s_get, Ok),
        ["6.1 data without a stream"] = (Of(FrameType.Data, 0, "a"), Protocol),
        ["6.1 too much padding"] = (s_open + Frame(FrameType.Data, FrameFlags.Padded, 1, "\u0002a"), Protocol),
        ["6.2 padding and a priority"] = (
            Request($"\u0002\0\0\0\0a{s_block}\0\0", FrameFlags.Padded | FrameFlags.Priority), Ok),
        ["6.2 a short priority"] = (Request("\0", FrameFlags.Priority), Size),
        ["6.3 a priority without a stream"] = (Of(FrameType.Priority, 0, "\0\0\0\u0001a"), Protocol),
        ["6.3 a priority of another size"] = (Of(FrameType.Priority, 1, "\0"), Size),
        ["6.4 a reset of another size"] = (s_open + Of(FrameType.Reset, 1, "\0"), Size),
        ["6.5 settings of a stream"] = (Of(FrameType.Settings, 1, ""), Protocol),
        ["6.5 a confirmation with content"] = (Frame(FrameType.Settings, FrameFlags.Ack, 0, "123456"), Size),
        ["6.5.2 a wrong value for push"] = (Setting(2, "\0\0\0\u0002"), Protocol),
        ["6.5.2 a window beyond the limit"] = (Setting(4, "\u0080\0\0\0"), Flow),
        ["6.5.2 a small frame size"] = (Setting(5, "\0\0\0a"), Protocol),
        ["6.5.2 an unknown setting"] = (Setting(99, "abcd") + s_get, Ok),
        ["6.6 a push"] = (s_open + Of(FrameType.PushPromise, 1, "\0\0\0\u0002"), Protocol),
        ["6.7 a ping of a stream"] = (Of(FrameType.Ping, 1, "12345678"), Protocol),
        ["6.7 a ping of another size"] = (Of(FrameType.Ping, 0, "1"), Size),
        ["6.8 an end of a stream"] = (Of(FrameType.GoAway, 1, "\0\0\0\0\0\0\0\0"), Protocol),
        ["6.8 and 7 an end with an unknown code"] = (s_get + Of(FrameType.GoAway, 0, "\0\0\0\0\0\0\0z"), Ok),
        ["6.9 a window of zero"] = (Of(FrameType.WindowUpdate, 0, "\0\0\0\0"), Protocol),
        ["6.9.1 an overflow of the connection"] = (Of(FrameType.WindowUpdate, 0, Most), Flow),
        ["6.9.1 an overflow of a stream"] = (s_open + Of(FrameType.WindowUpdate, 1, Most), "Reset FlowControl"),
        ["6.10 an empty last continuation"] = (s_begun + Frame(FrameType.Continuation, Whole, 1, ""), Ok),
        ["6.10 a continuation alone"] = (s_open + Frame(FrameType.Continuation, Whole, 1, ""), Protocol),
        ["8.1 trailers"] = (Headers(1, "POST", "/", false) + Request(Block(("sum", "1"))), Ok),
        ["8.1 trailers with a method"] = (s_open + s_get, Protocol),
        ["8.1.1 trailers before the end of the body"] = (
            Headers(1, "POST", "/wait", false, ("content-length", "5")) + Request(Block(("sum", "1"))), Protocol),
        ["8.2.1 a capital"] = (Request(s_block + "\0\u0001A\u0001a"), Bad),
        ["8.2.1 a line break"] = (Headers(1, "GET", "/", true, ("a", "b\r\nc: d")), Bad),
        ["8.2.2 a header of the connection"] = (Headers(1, "GET", "/", true, ("keep-alive", "5")), Bad),
        ["8.2.2 te with an encoding"] = (Headers(1, "GET", "/", true, ("te", "gzip")), Bad),
        ["8.3 a late pseudo-header"] = (Request(Block(("cookie", "a")) + s_block), Bad),
        ["8.3 two schemes"] = (Headers(1, "GET", "/", true, (":scheme", "http")), Bad),
        ["8.3.1 no scheme"] = (Request(Block((":method", "GET"), (":path", "/"))), Bad),
        ["8.3.1 a URL as the path"] = (Headers(1, "GET", "http://other/", true), Bad),
        ["8.5 CONNECT"] = (Request(Block((":method", "CONNECT"), (":authority", "other:22"))), Bad),
        ["10.5 endless continuations"] = (s_begun + Of(FrameType.Continuation, 1, ""), "GoAway Calm"),
    };

    public static TheoryData<string> Rules => [.. s_cases.Keys];

    [Theory, MemberData(nameof(Rules))]
    public async Task The_node_keeps_the_rule(string rule)
    {
        await using var node = new TestIngress();
        await node.SetAsync(node.Service("web", "*", node.Run(async c =>
        {
            if ((await c.ReadHeadAsync()).Contains(" / "))
                await c.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
            await c.ReadToEndAsync();
        })));
        var (sent, reaction) = s_cases[rule];
        using var client = sent[0] == 'P' ? await node.ConnectAsync() : await ConnectAsync(node);

        await client.WriteAsync(sent);

        Assert.Equal(reaction, await ReadAsync(client).WaitAsync(Wait.Limit, TestIngress.Cancellation) switch
        {
            (FrameType.Headers, _, var block) => block[0] == ' ' ? "table size" : block[0] == 0x88 ? Ok : block[2..5],
            var (type, _, payload) => $"{type} {(Http2Error)payload[^1]}",
        });
    }

    [Fact]
    public void Any_frames_of_a_replica_are_understood_or_refused() =>
        Gen.Select(Gen.Int[0, 10], Gen.Byte, Gen.Int[0, 1], Gen.Byte.Array[0, 9]).Array[1, 4].Seeded().Sample(
            frames =>
            {
                var (reader, session) = (new FrameReader(100), new BackendSession());
                session.Begin(new BackendRequest("GET / HTTP/1.1\r\n\r\n"u8.ToArray()), default);
                var text = Of(FrameType.Settings, 0, "") + string.Concat(frames.Select(f =>
                    Frame((FrameType)f.Item1, (FrameFlags)f.Item2, f.Item3, Encoding.Latin1.GetString(f.Item4))));
                reader.Add(Encoding.Latin1.GetBytes(text, reader.Room().Span));
                while (reader.TryRead(out var frame, out var payload) && session.TryTake(frame, payload))
                    Assert.True(session.Incoming.Length == 0 || session.Incoming.Written.Span.StartsWith("HTTP/"u8));
            },
            iter: 20_000);

    private static string Of(FrameType type, int stream, string payload) => Frame(type, 0, stream, payload);

    private static string Request(string block, FrameFlags more = 0) =>
        Frame(FrameType.Headers, Whole | more, 1, block);

    private static string Setting(int name, string value) => Of(FrameType.Settings, 0, $"\0{(char)name}{value}");
}
