using Orchestrator.Setup;
using Xunit;

namespace Orchestrator.Tests.Setup;

public sealed class UnitFlagsTests
{
    [Theory]
    [InlineData("", "ORCD_FLAGS=--join b\n")]
    [InlineData("# note\n#ORCD_FLAGS=--join a\n", "# note\n#ORCD_FLAGS=--join a\nORCD_FLAGS=--join b\n")]
    [InlineData("A=1", "A=1\nORCD_FLAGS=--join b\n")]
    [InlineData("ORCD_FLAGS=--join a --cpus 2\nA=1\n", "ORCD_FLAGS=--cpus 2 --join b\nA=1\n")]
    [InlineData("ORCD_FLAGS=\"--join=a --joined c\"\r\n", "ORCD_FLAGS=\"--joined c --join b\"\n")]
    [InlineData("ORCD_FLAGS=--cpus 2 \\\n  --join a\n", "ORCD_FLAGS=--cpus 2 --join b\n")]
    [InlineData("ORCD_FLAGS=--old\nORCD_FLAGS=\n", "ORCD_FLAGS=--old\nORCD_FLAGS=--join b\n")]
    public void A_flag_is_set_and_all_else_stays(string before, string after)
    {
        var flags = new UnitFlags(before);
        flags.Set("--join", "b");
        Assert.Equal(after, flags.ToString());
        Assert.Equal("b", new UnitFlags(after).Find("--join"));
    }

    [Fact]
    public void A_removed_flag_takes_its_value_along()
    {
        var flags = new UnitFlags("ORCD_FLAGS='--data-dir=/srv --token-file /run/t --cpus 2'");
        flags.Set("--token-file", null);
        Assert.Equal(("/srv", "ORCD_FLAGS='--data-dir=/srv --cpus 2'"), (flags.Find("--data-dir"), flags.ToString()));
    }
}
