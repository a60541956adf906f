namespace Orchestrator.Control.Store.RaftLog;

/// <summary>Runs steps in order on the thread pool. After one has failed, all later ones fail without running. The
/// caller must not add two steps at once.</summary>
internal sealed class StepQueue(Action<Exception> failed)
{
    public Task Last { get; private set; } = Task.CompletedTask;

    public Task Add(Func<Task> step) => Last = RunAsync(Last, step);

    public Task Add(Action step) => Add(() =>
    {
        step();
        return Task.CompletedTask;
    });

    private async Task RunAsync(Task previous, Func<Task> step)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            await step();
        }
        catch (Exception error)
        {
            failed(error);
            throw;
        }
    }
}
