namespace Orchestrator.Testing;

/// <summary>A system call in the output of <c>strace -f</c>.</summary>
/// <param name="Text">The call with its result, such as "fsync(12&lt;/a&gt;) = 0".</param>
/// <param name="Start">The number of the line at which the call began.</param>
/// <param name="End">The number of the line at which the call returned.</param>
public sealed record SystemCall(string Text, int Start, int End)
{
    private const string Unfinished = " <unfinished ...>", Resumed = " resumed>";

    public bool Succeeded => Text.EndsWith("= 0", StringComparison.Ordinal);

    /// <summary>Returns the calls in the order in which they began. If another thread does something during a call,
    /// strace splits the call into two lines, so they are joined here.</summary>
    public static IReadOnlyList<SystemCall> ParseAll(IEnumerable<string> lines)
    {
        List<SystemCall> calls = [];
        Dictionary<string, int> running = [];
        foreach (var (number, line) in lines.Index())
        {
            var parts = line.Split(' ', 2, StringSplitOptions.TrimEntries);
            var (thread, text) = (parts[0], parts[1]);
            if (text.StartsWith("<... ", StringComparison.Ordinal) && running.Remove(thread, out var index))
            {
                var call = calls[index];
                calls[index] = call with { Text = call.Text + text.Split(Resumed, 2)[1], End = number };
            }
            else if (text.EndsWith(Unfinished, StringComparison.Ordinal))
            {
                running[thread] = calls.Count;
                calls.Add(new(text[..^Unfinished.Length], number, int.MaxValue));
            }
            else
                calls.Add(new(text, number, number));
        }
        return calls;
    }
}
