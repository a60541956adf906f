using System.Globalization;
using System.Text;
using CsCheck;
using Orchestrator.Http.Messages;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>Tests the parser for bodies with chunked encoding.</summary>
public sealed class ChunkReaderTests
{
    private static readonly string[] s_parts = ["0", "1", "f", "\r\n", "\n", "\r", ";", "a", ":", " ", "\0"];

    [Fact]
    public void The_content_is_found_however_the_bytes_are_cut() =>
        Gen.Select(Gen.Byte.Array[1, 40].Array[0, 6], Gen.Int[1, 30], Gen.Bool).Seeded().Sample(
            (chunks, size, hasTrailer) =>
            {
                var body = string.Concat(chunks.Select(c =>
                    $"{c.Length.ToString("X", CultureInfo.InvariantCulture)};a=b\r\n{Encoding.Latin1.GetString(c)}\r\n"))
                    + $"0\r\n{(hasTrailer ? "Sum: 1\r\n" : "")}\r\n";
                var (content, read, isDone, isBad) = Read(body + "GET", size);
                Assert.Equal((body.Length, true, false), (read, isDone, isBad));
                Assert.Equal(chunks.SelectMany(c => c), content);
            },
            iter: 5_000);

    [Theory]
    [InlineData("\r\n")]
    [InlineData("g\r\n")]
    [InlineData("-1\r\n")]
    [InlineData("0x1\r\na\r\n")]
    [InlineData("1\na\r\n")]
    [InlineData("1;a\na\r\n")]
    [InlineData("1\r\nab\r\n")]
    [InlineData("1\r\na\n")]
    [InlineData("0\r\nA: b\n\r\n")]
    [InlineData("10000000000000000\r\n")]
    public void Sizes_and_line_ends_that_programs_could_understand_differently_are_refused(string body) =>
        Assert.True(Read(body + new string(' ', 20), 7).IsBad);

    [Fact]
    public void Any_bytes_are_understood_or_refused() =>
        Gen.Int[0, s_parts.Length - 1].Select(i => s_parts[i]).List[0, 30].Seeded().Sample(
            parts =>
            {
                var whole = Read(string.Concat(parts), 100);
                var cut = Read(string.Concat(parts), 1);
                Assert.Equal((whole.Read, whole.IsDone, whole.IsBad), (cut.Read, cut.IsDone, cut.IsBad));
            },
            iter: 20_000);

    private static (byte[] Content, int Read, bool IsDone, bool IsBad) Read(string text, int size)
    {
        var (reader, content, at) = (new ChunkReader(), new List<byte>(), 0);
        var bytes = Encoding.Latin1.GetBytes(text);
        while (at < bytes.Length && !reader.IsDone && !reader.IsBad)
        {
            at += reader.Read(bytes.AsSpan(at, Math.Min(size, bytes.Length - at)), out var piece);
            content.AddRange(piece);
        }
        return ([.. content], at, reader.IsDone, reader.IsBad);
    }
}
