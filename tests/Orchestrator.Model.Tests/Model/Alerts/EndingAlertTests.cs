using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Xunit;

namespace Orchestrator.Tests.Model.Alerts;

public sealed class EndingAlertTests
{
    [Fact]
    public void An_alert_is_ending_from_the_round_that_misses_it_until_it_has_ended()
    {
        var finding = new Finding { Subject = "service", About = "shop/db", Problem = "is down" };
        var (tracker, book) = (new AlertTracker(), new AlertBook());
        book.Alerts.Add(new Alert { Id = "a", Finding = finding });
        bool IsEndingAt(long nowMs, params Finding[] found)
        {
            tracker.Next(book, found, nowMs);
            return tracker.IsEnding(book.Alerts[0]);
        }

        Assert.Equal((false, true, false), (IsEndingAt(1000, finding), IsEndingAt(4000), IsEndingAt(70_000)));
    }
}
