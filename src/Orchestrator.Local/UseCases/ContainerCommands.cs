using Orchestrator.Engine.Containers;
using Orchestrator.Execution;

namespace Orchestrator.Local.UseCases;

/// <summary>Runs additional commands in running containers.</summary>
internal sealed class ContainerCommands(LocalTable table)
{
    /// <summary>Starts a command in a running container. The command is killed when the result is disposed.</summary>
    public ExecSession Start(string name, ExecOptions options)
    {
        var runner = table.Find(name);
        if (!runner.IsRunning)
            throw LocalRefusal.Conflict($"container {runner.Name} does not run");
        if (runner.Run!.IsPaused)
            throw LocalRefusal.Conflict($"container {runner.Name} is paused; unpause it first");
        var session = table.Around.Engine.Exec(runner.Run.Container, options);
        runner.Tell("exec_start", ("execCommand", string.Join(' ', options.Command)));
        return session;
    }

    /// <summary>Starts a command in a local container or a replica.</summary>
    public ExecSession StartById(string id, ExecOptions options) =>
        !table.Owns(id) && table.Around.Engine.Find(id) is { } replica ? table.Around.Engine.Exec(replica, options)
        : Start(id, options);

    /// <summary>Reports a step of a command, such as "exec_die". Replicas have no such events.</summary>
    public void TellStep(string id, string action, params IEnumerable<(string, string)> attributes) =>
        table.All.FirstOrDefault(runner => runner.Id == id)?.Announce.Tell(action, isStep: true, attributes);

    /// <summary>Starts a command in the background and discards its output.</summary>
    public void StartDetached(string name, ExecOptions options) =>
        DrainAsync(StartById(name, options with { IsDetached = true })).Detach();

    private static async Task DrainAsync(ExecSession session)
    {
        await using (session)
        {
            session.Input.Close();
            await Task.WhenAll(session.Output.CopyToAsync(Stream.Null), session.Error.CopyToAsync(Stream.Null));
            await session.WaitAsync(CancellationToken.None);
        }
    }
}
