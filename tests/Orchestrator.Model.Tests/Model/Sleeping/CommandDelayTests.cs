using Orchestrator.Model.Sleeping;
using Xunit;

namespace Orchestrator.Tests.Model.Sleeping;

public sealed class CommandDelayTests
{
    [Theory]
    [InlineData(new[] { 5432 }, new[] { 5432 }, 0)]
    [InlineData(new[] { 5432 }, new int[0], 60)]
    [InlineData(new[] { 80, 443 }, new[] { 80 }, 10)]
    [InlineData(new int[0], new[] { 5432 }, 0)]
    [InlineData(new int[0], new int[0], 10)]
    public void A_command_waits_until_the_replica_has_this_age(int[] known, int[] open, int seconds) => Assert.Equal(
        seconds, Enumerable.Range(0, 100).First(age => CommandDelay.IsOver(known, open, age * 1000L, 60_000)));
}
