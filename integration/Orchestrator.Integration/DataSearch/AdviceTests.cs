using Xunit;

namespace Orchestrator.Integration.DataSearch;

public sealed class AdviceTests
{
    [Theory]
    [InlineData("`orc volume failover v` continues with its standby", "volume failover v --yes", false)]
    [InlineData("run `orc volume keep v --node agent2`", "volume keep v --node agent2 --yes", false)]
    [InlineData("`orc volume restore v --at 0s --node NODE`", "volume restore v --at 0s --node n --stop", false)]
    [InlineData("`orc volume restore v FILE --node NODE`", "volume restore v f --node n --stop", true)]
    [InlineData("restore a backup with `orc volume restore v`", "volume restore v f --stop", true)]
    [InlineData("`orc volume ls` shows it, `orc volume rm --force v` ends it", "volume rm --force v", true)]
    public void A_named_command_is_completed_as_a_person_would(string message, string typed, bool givesUp)
    {
        var advice = Assert.Single(Advice.In(message));
        Assert.Equal((typed, givesUp), (string.Join(' ', advice.Complete("f", "n")), advice.GivesUp));
    }

    [Fact]
    public void A_command_that_only_shows_something_is_no_advice() =>
        Assert.Empty(Advice.In("`orc volume history v` lists older snapshots"));
}
