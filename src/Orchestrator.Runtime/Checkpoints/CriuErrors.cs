namespace Orchestrator.Runtime.Checkpoints;

/// <summary>Turns the output of a failed criu into one line for the user.</summary>
internal static class CriuErrors
{
    private const int LinesMax = 3, LineLengthMax = 300;

    // Criu reports these errors in successful runs, too.
    private static readonly string[] s_harmless = ["RLIMIT_NOFILE for self", "Unable to create tun"];

    public static string Describe(string output)
    {
        if (output.Contains("--network-lock", StringComparison.Ordinal))
            return "this criu is too old; install criu 4.1 or later";
        // Linux 6.16 has restricted the option SO_PASSCRED to a few kinds of sockets, but criu 4.1 reads it from all.
        if (output.Contains("Can't get 1:16 opt", StringComparison.Ordinal))
            return "this criu cannot save TCP or UDP sockets on this kernel; install criu 4.2 or later";
        if (output.Contains("Can't get rlimit 0: Operation not permitted", StringComparison.Ordinal))
            return "the agent lacks CAP_SYS_RESOURCE, which criu needs for processes of other users than root";
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Where(line => !s_harmless.Any(words => line.Contains(words, StringComparison.Ordinal)));
        var said = string.Join("; ", lines.Take(LinesMax).Select(Shorten));
        if (output.Contains("Could not initialize kernel features", StringComparison.Ordinal))
            return $"this criu does not work on this kernel; install a later one, and try `criu check` ({said})";
        return said.Length > 0 ? $"criu has failed: {said}" : "criu has failed without a message; try `criu check`";
    }

    // An error begins with its place in criu's source, which tells a user nothing.
    private static string Shorten(string line)
    {
        var text = line.Contains("Error (", StringComparison.Ordinal) ? line.Split("): ", 2)[^1] : line;
        return text[..Math.Min(text.Length, LineLengthMax)];
    }
}
