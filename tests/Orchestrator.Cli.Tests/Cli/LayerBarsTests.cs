using System.Text;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class LayerBarsTests
{
    private static readonly string s_digest = $"sha256:0123456789ab{new string('0', 52)}";

    [Theory]
    [InlineData(0, "0123456789ab: downloading [>                                       ] 0 B of 4 MiB")]
    [InlineData(2 << 20, "0123456789ab: downloading [====================>                   ] 2 MiB of 4 MiB")]
    [InlineData(4 << 20, "0123456789ab: downloading [========================================] 4 MiB of 4 MiB")]
    public void A_bar_shows_the_part_that_is_done(int bytes, string expected) =>
        Assert.Equal(expected, LayerBars.Line(Layer("downloading", bytes), 100));

    [Fact]
    public void A_narrow_terminal_has_no_bars()
    {
        Assert.Equal("0123456789ab: downloading 1 MiB of 4 MiB", LayerBars.Line(Layer("downloading", 1 << 20), 60));
        Assert.Equal("0123456789ab: downloading…", LayerBars.Line(Layer("downloading", 1 << 20), 27));
        Assert.Equal("0123456789ab: done", LayerBars.Line(Layer("done", 4 << 20), 60));
    }

    [Fact]
    public void Without_a_terminal_each_finished_layer_is_a_line() =>
        Assert.Equal("0123456789ab: done\n", Show(isTerminal: false));

    [Fact]
    public void On_a_terminal_the_bars_are_redrawn() =>
        Assert.EndsWith("\u001b[1F\u001b[0J0123456789ab: done\n", Show(isTerminal: true), StringComparison.Ordinal);

    private static string Show(bool isTerminal)
    {
        var error = new MemoryStream();
        var streams = new Streams(Stream.Null, Stream.Null, error, isTerminal, () => 100);
        using var session = new Session(
            streams, () => throw new InvalidOperationException(), false, null, null, TimeProvider.System);
        var bars = new LayerBars(session);
        bars.Show(Layer("downloading", 0));
        bars.Show(Layer("done", 4 << 20));
        bars.End();
        return Encoding.UTF8.GetString(error.ToArray());
    }

    private static LayerProgress Layer(string stage, long bytes) =>
        new() { Layer = s_digest, Stage = stage, Bytes = bytes, Total = 4 << 20 };
}
