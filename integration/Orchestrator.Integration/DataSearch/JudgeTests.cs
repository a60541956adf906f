using Xunit;

namespace Orchestrator.Integration.DataSearch;

public sealed class JudgeTests
{
    private readonly Judge _judge = new();
    private readonly Excuses _excuses = new();

    [Fact]
    public void A_start_with_all_records_passes_also_with_one_that_was_never_acknowledged() =>
        Assert.Null(Check([.. Written("Plain"), "start Plain b agent2 40 1-a 2-a 3-a 4-a"]));

    [Theory]
    [InlineData("Plain", "")]
    [InlineData("Directory", "1-a 3-a")]
    [InlineData("Manual", "1-a 2-a")]
    [InlineData("Manual", "1-a 2-a 3-other")]
    public void A_failure_excuses_no_loss_without_max_loss(string data, string found)
    {
        _excuses.Fail("agent1");
        AssertBroken("nobody has confirmed", [.. Written(data), $"start {data} b agent2 40 {found}"]);
    }

    [Theory]
    [InlineData("agent1")]
    [InlineData(null)]
    public void A_failure_of_the_writer_excuses_a_loss_within_max_loss(string? failed)
    {
        _excuses.Fail(failed);
        Assert.Null(Check([.. Written("Automatic"), "start Automatic b agent2 90 1-a"]));
    }

    [Fact]
    public void The_failure_of_another_node_excuses_nothing()
    {
        _excuses.Fail("agent3");
        AssertBroken("had not failed", [.. Written("Automatic"), "start Automatic b agent2 40 1-a 2-a"]);
    }

    [Fact]
    public void A_failure_excuses_no_more_than_max_loss()
    {
        _excuses.Fail("agent1");
        AssertBroken("29000 ms", [.. Written("Automatic"), "start Automatic b agent2 40"]);
    }

    [Fact]
    public void The_time_without_a_writer_is_no_loss()
    {
        _excuses.Fail("agent1");
        Assert.Null(Check([
            .. Written("Automatic"), "start Automatic b agent1 90 1-a 2-a 3-a", "ack Automatic b agent1 91 4-b",
            "start Automatic c agent2 99 1-a 2-a",
        ]));
    }

    [Fact]
    public void An_older_disk_must_not_be_used_even_within_max_loss()
    {
        _excuses.Fail("agent1");
        _excuses.RollBack("agent1");
        AssertBroken("older disk", [.. Written("Automatic"), "start Automatic b agent1 40 1-a 2-a"]);
    }

    [Fact]
    public void A_confirmation_covers_only_the_records_since_its_backup()
    {
        _excuses.Confirm(DataKind.Plain, sinceMs: 15_000);
        Assert.Null(Check([.. Written("Plain"), "start Plain b agent1 40 1-a"]));
        AssertBroken("lacks 1", ["start Plain c agent1 50"]);
    }

    [Fact]
    public void A_confirmation_covers_neither_later_writers_nor_other_data()
    {
        _excuses.Confirm(DataKind.Plain, untilMs: 35_000);
        _excuses.Confirm(DataKind.Manual);
        AssertBroken("1-b", [
            .. Written("Plain"), "start Plain b agent1 40", "ack Plain b agent1 41 1-b", "start Plain c agent1 50",
        ]);
    }

    [Fact]
    public void An_abandoned_copy_allows_no_silent_start_with_empty_files()
    {
        _excuses.Abandon(DataKind.Plain);
        AssertBroken("has 0 records", [.. Written("Plain"), "start Plain b agent2 40"]);
    }

    [Fact]
    public void An_excused_loss_is_not_missed_in_later_steps()
    {
        _excuses.Confirm(DataKind.Plain);
        Assert.Null(Check([.. Written("Plain"), "start Plain b agent1 40", "ack Plain b agent1 41 1-b"]));
        Assert.Null(_judge.CheckFiles(DataKind.Plain, "agent1", ["1-b"], new Excuses()));
        Assert.NotNull(_judge.CheckFiles(DataKind.Plain, "agent1", [], new Excuses()));
    }

    [Fact]
    public void Nothing_excuses_two_writers()
    {
        _excuses.Fail(null);
        _excuses.Confirm(DataKind.Manual);
        AssertBroken("two writers", [.. Written("Manual"), "start Manual b agent2 40", "ack Manual a agent1 41 4-a"]);
    }

    private static string[] Written(string data) =>
    [
        $"start {data} a agent1 0.50", $"ack {data} a agent1 1 1-a", $"ack {data} a agent1 20 2-a",
        $"ack {data} a agent1 30.00 3-a",
    ];

    private string? Check(string[] lines) => _judge.Check(lines.Select(Entry.Parse), _excuses);

    private void AssertBroken(string words, string[] lines) =>
        Assert.Contains(words, Check(lines), StringComparison.Ordinal);
}
