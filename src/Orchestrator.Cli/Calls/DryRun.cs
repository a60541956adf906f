using Grpc.Core;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Calls;

/// <summary>Collects what a command would do. Its calls are methods of their own, so that none can act by mistake.
/// </summary>
internal sealed class DryRun(Session session, CancellationToken stop)
{
    public Session Session => session;

    public CancellationToken Stop => stop;

    public DryRunResult Result { get; } = new DryRunResult();

    /// <summary>Lets the servers check a request, and adds the steps that they list.</summary>
    /// <param name="method">Chooses the method, as in <c>api => api.RemoveVolumeAsync</c>.</param>
    public async Task AskAsync<T>(
        Func<DryRuns.DryRunsClient, Func<T, CallOptions, AsyncUnaryCall<DryRunResult>>> method, T request) =>
        Result.MergeFrom(await method(new DryRuns.DryRunsClient(session.Servers))(request, Options));

    /// <summary>Lets the servers check the removal of the object that a request names, and adds that step.</summary>
    public async Task RemoveAsync<T>(
        string kind, string name,
        Func<DryRuns.DryRunsClient, Func<T, CallOptions, AsyncUnaryCall<DryRunResult>>> method, T request)
    {
        await AskAsync(method, request);
        Result.AddRemoval(kind, name);
    }

    /// <summary>Adds the steps that the session's agent lists.</summary>
    /// <param name="node">The hostname of that agent, or null for this machine.</param>
    public async Task AskAgentAsync(LocalRemovals removals, string? node = null)
    {
        var answer = await session.LocalDryRuns.RemoveAsync(removals, Options);
        foreach (var step in answer.Steps.Where(_ => node is not null))
            step.Detail = $"{step.Detail} on {node}".TrimStart();
        Result.MergeFrom(answer);
    }

    /// <summary>Adds the same step for each of these services.</summary>
    public void Add(string action, IEnumerable<string> services, string detail = "") => Result.Steps.Add(
        services.Select(name => new DryRunStep { Action = action, Kind = "service", Name = name, Detail = detail }));

    /// <summary>Prints the steps, and returns the exit code that the real command would have.</summary>
    public int Show()
    {
        session.Out.Write(session.Json ? JsonOutput.Text(JsonOutput.Of(Result)) : string.Concat(Result.Steps.Select(
            step => Text.OneLine($"would {step.Action} {step.Kind} {step.Name} {step.Detail}").TrimEnd() + "\n")));
        session.Warn(Result.Warnings);
        foreach (var problem in Result.Problems)
            session.Error.WriteLine($"orc: {Text.OneLine(problem)}");
        var isEmpty = Result.Steps.Count + Result.Problems.Count == 0;
        session.Error.WriteLine(isEmpty ? "dry run: nothing to do" : "dry run: nothing was changed");
        return Result.Problems.Count > 0 ? ExitCode.Failed : ExitCode.Done;
    }

    private CallOptions Options => new CallOptions(cancellationToken: stop);
}
