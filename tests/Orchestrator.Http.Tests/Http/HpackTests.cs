using System.Text;
using CsCheck;
using Orchestrator.Http.Frames;
using Orchestrator.Http.Messages;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Tests the compression of HTTP/2 headers with the examples of RFC 7541.</summary>
public sealed class HpackTests
{
    [Theory]
    [InlineData("f1e3c2e5f23a6ba0ab90f4ff", "www.example.com")]
    [InlineData("a8eb10649cbf", "no-cache")]
    [InlineData("25a849e95bb8e8b4bf", "custom-value")]
    [InlineData("d07abe941054d444a8200595040b8166e082a62d1bff", "Mon, 21 Oct 2013 20:13:21 GMT")]
    [InlineData("94e7821dd7f2e6c7b335dfdfcd5b3960d5af27087f3672c1ab270fb5291f9587316065c003ed4ee5b1063d5007",
        "foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1")]
    [InlineData("", "")]
    [InlineData("ff", null)]
    [InlineData("ffffffff", null)]
    public void Compressed_texts_are_decoded(string bytes, string? expected)
    {
        var text = new byte[200];

        var length = Huffman.Decode(Convert.FromHexString(bytes), text);

        Assert.Equal(expected, length < 0 ? null : Encoding.ASCII.GetString(text, 0, length));
    }

    [Fact]
    public void Headers_that_a_client_has_sent_can_be_referred_to()
    {
        var reader = new HpackReader();

        Assert.Equal("GET / HTTP/1.1\r\nhost: www.example.com\r\n\r\n",
            Read(reader, "828684418cf1e3c2e5f23a6ba0ab90f4ff"));
        Assert.Equal("GET / HTTP/1.1\r\nhost: www.example.com\r\ncache-control: no-cache\r\n\r\n",
            Read(reader, "828684be5886a8eb10649cbf"));
        Assert.Equal("GET /index.html HTTP/1.1\r\nhost: www.example.com\r\ncustom-key: custom-value\r\n\r\n",
            Read(reader, "828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf"));
    }

    [Fact]
    public void Any_bytes_are_understood_or_refused() =>
        Gen.Byte.Array[0, 60].Seeded().Sample(
            bytes =>
            {
                var head = new Http2Head(1000);
                head.Begin();
                new HpackReader().TryRead(bytes, head.Add);
                head.Write(new ByteWriter(), hasBody: false);
            },
            iter: 50_000);

    private static string Read(HpackReader reader, string block)
    {
        var (head, writer) = (new Http2Head(1000), new ByteWriter());
        head.Begin();
        Assert.True(reader.TryRead(Convert.FromHexString(block), head.Add));
        head.Write(writer, hasBody: false);
        Assert.Null(head.Error);
        return Encoding.ASCII.GetString(writer.Written.Span);
    }
}
