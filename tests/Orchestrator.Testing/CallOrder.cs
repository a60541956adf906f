using Xunit.Sdk;

namespace Orchestrator.Testing;

/// <summary>Finds system calls in the order in which they must happen.</summary>
public sealed class CallOrder(IReadOnlyList<SystemCall> calls)
{
    private SystemCall _previous = new("the start", -1, -1);

    /// <summary>Finds a successful call with this name that has all of the texts. It must begin after the previous call
    /// has returned, because a flush that still runs protects nothing.</summary>
    public void Find(string name, params string[] texts)
    {
        var found = calls.Where(c =>
            c.Succeeded && c.Start > _previous.End && c.Text.StartsWith(name, StringComparison.Ordinal)
            && texts.All(t => c.Text.Contains(t, StringComparison.Ordinal))).MinBy(c => c.End);
        var all = string.Join('\n', calls.Where(c => c.Succeeded).Select(c => c.Text));
        _previous = found ?? throw FailException.ForFailure(
            $"no {name} of {string.Join(", ", texts)} after {_previous.Text} in\n{all}");
    }
}
