using System.Diagnostics;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>A running program of btrfs-progs, util-linux or coreutils. Disposing it kills the program.</summary>
internal sealed class PoolTool : IDisposable
{
    private const int ErrorMost = 200;
    private const string Aftermath = "ERROR: failed to read stream from kernel";
    private static readonly string[] s_places = ["/usr/local/sbin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

    // The time to copy or delete a tree grows with its size.
    private static readonly TimeSpan ToolTimeout = TimeSpan.FromMinutes(10), TreeTimeout = TimeSpan.FromDays(1);

    private readonly Process _process;
    private readonly Task<string> _error;
    private readonly string _name;

    /// <exception cref="IOException">The program cannot be started.</exception>
    public PoolTool(string name, params string[] arguments)
    {
        _name = TitleOf(name, arguments);
        _process = new OutsideProgram(Find(name) ?? name, arguments).Start();
        _error = ReadErrorAsync();
    }

    public Stream Input => _process.StandardInput.BaseStream;

    public Stream Output => _process.StandardOutput.BaseStream;

    public static string? Find(string name) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Where(Path.IsPathRooted).Concat(s_places)
            .Select(place => Path.Combine(place, name)).FirstOrDefault(File.Exists);

    /// <returns>The output.</returns>
    /// <exception cref="IOException">The program has failed.</exception>
    public static string Run(string name, params string[] arguments)
    {
        var timeout = name is "cp" or "rm" ? TreeTimeout : ToolTimeout;
        var result = new OutsideProgram(Find(name) ?? name, arguments).TryRun(timeout);
        return result.ExitCode == 0 ? result.Text.Trim()
            : throw new PoolToolException($"{TitleOf(name, arguments)} failed: {Shorten(result.LastWords)}");
    }

    /// <exception cref="PoolToolException">The program has failed.</exception>
    public async Task AwaitSuccessAsync(CancellationToken cancellation)
    {
        await _process.WaitForExitAsync(cancellation);
        if (_process.ExitCode != 0)
            throw new PoolToolException($"{_name} failed: {await _error}");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        Input.Dispose();
        Output.Dispose();
        _process.Dispose();
    }

    private static string TitleOf(string name, string[] arguments) => name == "btrfs" ? $"btrfs {arguments[0]}" : name;

    private async Task<string> ReadErrorAsync()
    {
        using var errors = _process.StandardError;
        var last = "";
        while (await errors.ReadLineAsync() is { } line)
            last = line.Length == 0 || (last.Length > 0 && IsAftermath(line)) ? last : Shorten(line);
        return last;
    }

    // A second thread of btrfs send can complain after the real error, and the exit can cut its line off.
    private static bool IsAftermath(string line) =>
        line.StartsWith(Aftermath, StringComparison.Ordinal) || Aftermath.StartsWith(line, StringComparison.Ordinal);

    // The cause comes after the path, which can be very long.
    private static string Shorten(string line) =>
        line.Length <= ErrorMost ? line : $"{line[..(ErrorMost / 2)]}...{line[^(ErrorMost / 2)..]}";
}
