using System.Text.Json.Nodes;

namespace Orchestrator.Integration.DataSearch;

/// <summary>Runs orc on the laptop. Each call has a time limit, because the machines may fail at any moment.</summary>
internal sealed class Client(Lab lab, Action<string> trace)
{
    private const string CommandSeconds = "30", ListSeconds = "10";

    public static string Summary(CommandResult result) =>
        $"[{result.ExitCode}] {(result.Output + result.Error).Trim().ReplaceLineEndings(" | ")}";

    /// <summary>Polls slowly, because each call takes processor time from the cluster.</summary>
    /// <returns>False if the condition did not hold in time.</returns>
    public static async Task<bool> WithinAsync(int seconds, Func<Task<bool>> condition)
    {
        var endMs = Journal.NowMs + (seconds * 1000);
        while (!await condition())
        {
            if (Journal.NowMs > endMs)
                return false;
            await Task.Delay(500);
        }
        return true;
    }

    public async Task<CommandResult> RunAsync(params string[] arguments)
    {
        trace($"orc {string.Join(' ', arguments)}");
        var result = await CallAsync(CommandSeconds, arguments);
        trace($"  {string.Join(' ', arguments.Take(2))}: {Summary(result)}");
        return result;
    }

    /// <summary>Runs a command at a terminal, and declines each question.</summary>
    public async Task<CommandResult> DeclineAsync(params string[] arguments)
    {
        var line = $"{Lab.Program("orc")} {string.Join(' ', arguments)}";
        string[] terminal = ["timeout", CommandSeconds, "env", "-u", "CI", "script", "-qec", line, "/dev/null"];
        string[] words = ["run", lab.Directory, "laptop", .. terminal];
        var result = await TestCommands.RunAsync(Lab.Script, words, input: "n\n");
        trace($"orc {string.Join(' ', arguments)} at a terminal: {Summary(result)}");
        return result;
    }

    /// <summary>Runs a command that changes nothing, and leaves it out of the trace.</summary>
    public Task<CommandResult> AskAsync(params string[] arguments) => CallAsync(ListSeconds, arguments);

    /// <summary>Returns an empty list if the server does not answer.</summary>
    public async Task<JsonArray> ListAsync(params string[] arguments) =>
        await AskAsync([.. arguments, "-o", "json"]) is { ExitCode: 0 } listed
            ? JsonNode.Parse(listed.Output)!.AsArray() : [];

    private Task<CommandResult> CallAsync(string seconds, string[] arguments) =>
        lab.ScriptAsync("run", ["laptop", "timeout", "--kill-after=5", seconds, Lab.Program("orc"), .. arguments]);
}
