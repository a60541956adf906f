using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model;

public sealed class WrittenLinesTests
{
    [Fact]
    public void Lines_of_one_time_are_all_new_and_none_is_twice_after_a_break()
    {
        var lines = new WrittenLines();
        Assert.All([5L, 5, 7, 7, 6], t => Assert.True(lines.IsNew(t)));
        Assert.All([8L, 8], t => Assert.True(lines.IsNew(t)));
        lines.Again();
        Assert.Equal([false, false, false, true, true, true], new[] { 7L, 8, 8, 8, 8, 9 }.Select(lines.IsNew));
    }

    [Fact]
    public void A_break_before_the_first_line_hides_nothing()
    {
        var lines = new WrittenLines();
        lines.Again();
        Assert.All([5L, 5, 5], t => Assert.True(lines.IsNew(t)));
    }
}
