using Google.Protobuf;
using Orchestrator.Control.Sources;
using Xunit;

namespace Orchestrator.Tests.Control.Sources;

public sealed class RunLogTests
{
    [Fact]
    public void A_long_log_keeps_its_beginning_and_its_end()
    {
        var log = new RunLog(ByteString.Empty);

        for (var i = 1; i <= 50_000; i++)
            log.Add($"line {i}\n");

        var text = RunLog.Unpack(log.Pack());
        Assert.Matches(@"(?s)^line 1\n.*\[\d+ lines are left out\]\n.*line 50000\n$", text);
        Assert.InRange(text.Length, RunLog.EndChars, RunLog.StartChars + RunLog.EndChars + 100);
        Assert.Equal(("line 50000\n", 50_000), log.ReadAfter(49_999));
    }

    [Fact]
    public void A_reader_gets_each_line_once()
    {
        var log = new RunLog(ByteString.Empty);
        log.Add("a\nb\n");
        var read = log.ReadAfter(0).Lines;

        var next = new RunLog(log.Pack());
        next.Add("c");

        Assert.Equal("c\n", next.ReadAfter(read).Text);
    }
}
