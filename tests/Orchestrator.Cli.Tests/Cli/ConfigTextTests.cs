using Orchestrator.Cli.Output;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class ConfigTextTests
{
    [Fact]
    public void Only_text_is_shown_as_text()
    {
        Assert.Equal("a: ü\n\tb\r\n", ConfigText.Of("a: ü\n\tb\r\n"u8));
        Assert.Equal("", ConfigText.Of([]));
        Assert.Null(ConfigText.Of([0xff, (byte)'a']));
        Assert.Null(ConfigText.Of("\u001b[2J"u8));
    }
}
