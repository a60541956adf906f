using System.Diagnostics;
using System.Runtime.CompilerServices;
using Xunit;

namespace Orchestrator.Testing;

/// <summary>Runs the programs that a test needs. They share a time limit, and none of them outlives the test.</summary>
public static class TestCommands
{
    private const string LimitName = "the programs of the test";

    private static readonly ConditionalWeakTable<object, CancellationTokenSource> s_limits = [];

    // A fixture runs outside any test, so each of its commands has its own limit.
    private static object Owner => TestContext.Current.Test ?? new object();

    private static CancellationTokenSource Limit => s_limits.GetValue(Owner, _ => Begin(TimeSpan.FromMinutes(8)));

    /// <summary>Gives the present test another time limit, counted from now.</summary>
    public static void SetLimit(TimeSpan limit)
    {
        Limit.CancelAfter(limit);
        TimeLimit.Begin(LimitName, limit);
    }

    /// <summary>Kills the programs of the present test. Its cleanup then has a new time limit.</summary>
    public static void KillAll()
    {
        Limit.Cancel();
        s_limits.Remove(Owner);
    }

    public static async Task<CommandResult> RunAsync(
        string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null,
        string input = "")
    {
        var limit = Limit.Token;
        using var process = Start(program, arguments, environment);
        await using var killing = limit.Register(() => process.Kill(entireProcessTree: true));
        var output = process.StandardOutput.ReadToEndAsync(limit);
        var error = process.StandardError.ReadToEndAsync(limit);
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        await process.WaitForExitAsync();
        Assert.False(limit.IsCancellationRequested, $"the time of the test was over during {program}");
        return new CommandResult(process.ExitCode, await output, await error);
    }

    /// <summary>Starts a program that the test talks to and ends by itself.</summary>
    public static Process Start(
        string program, IEnumerable<string> arguments, IReadOnlyDictionary<string, string>? environment = null)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true, RedirectStandardError = true, RedirectStandardInput = true,
        };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
            start.Environment[name] = value;
        return Process.Start(start)!;
    }
    private static CancellationTokenSource Begin(TimeSpan limit)
    {
        TimeLimit.Begin(LimitName, limit);
        return new CancellationTokenSource(limit);
    }
}
