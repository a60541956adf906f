using System.Globalization;
using Orchestrator.Model.Backups;
using Xunit;

namespace Orchestrator.Tests.Model.Backups;

public sealed class CommonMomentTests
{
    [Theory]
    [InlineData("1 2 3/1 2 3", 3L)]
    [InlineData("1 2 3/1 2", 2L)]
    [InlineData("1 2 3/1 2/4", 2L)]
    [InlineData("1 2 3 5/4", null)]
    [InlineData("1 3 5/2 4 6", null)]
    [InlineData("1 3 5/1 3 5/4 6", null)]
    [InlineData("1 2", null)]
    public void A_stack_goes_back_only_to_a_moment_that_its_volumes_share(string histories, long? expected)
    {
        var times = histories.Split('/')
            .Select(each => each.Split(' ').Select(time => long.Parse(time, CultureInfo.InvariantCulture)).ToList());

        Assert.Equal(expected, CommonMoment.FindLast(times));
    }
}
