using Orchestrator.Engine;
using Orchestrator.Engine.Checkpoints;
using Orchestrator.Engine.Containers;

namespace Orchestrator.Local.UseCases;

/// <summary>Saves the processes of local containers, and restores them.</summary>
internal sealed class ContainerCheckpoints(LocalTable table)
{
    public async Task CreateAsync(string container, string name, bool leaveRunning)
    {
        var runner = table.Find(container);
        if (!CheckpointStore.IsName(name))
            throw LocalRefusal.Invalid(
                $"checkpoint name \"{name}\" is invalid; expected up to {CheckpointStore.NameLengthMax} letters, "
                + "digits and _ . -, with a letter or digit first");
        if (runner.Record.Spec.AutoRemove)
            throw LocalRefusal.Conflict(
                $"container {runner.Name} is removed with its checkpoints when it stops; create it without --rm");
        await runner.SaveAsync(saved => SaveAsync(runner, name, saved), leaveRunning);
        runner.Tell("checkpoint", ("checkpoint", name));
    }

    public IReadOnlyList<Checkpoint> List(string container) => StoreOf(table.Find(container)).List();

    public async Task RemoveAsync(string container, string name)
    {
        var runner = table.Find(container);
        await runner.InTurnAsync(() => StoreOf(runner).Remove(Find(runner, name)));
    }

    public async Task RestoreAsync(string container, string name)
    {
        var runner = table.Find(container);
        try
        {
            await runner.RestoreAsync(Find(runner, name));
        }
        catch (ContainerException e)
        {
            throw LocalRefusal.Conflict($"container {runner.Name} cannot be restored from {name}: {e.Message}");
        }
    }

    private async Task SaveAsync(LocalRunner runner, string name, Action saved)
    {
        var store = StoreOf(runner);
        if (store.Find(name) is not null)
            throw new LocalRefusal(LocalRefusalKind.NameTaken,
                $"container {runner.Name} has a checkpoint {name} already; remove it, or choose another name");
        try
        {
            await store.CreateAsync(name, saved);
        }
        catch (Exception e) when (e is ContainerException or IOException)
        {
            var reason = e.Message.Replace("orc-runtime: ", "", StringComparison.Ordinal);
            throw LocalRefusal.Conflict($"container {runner.Name} cannot be saved: {reason}");
        }
    }

    private Checkpoint Find(LocalRunner runner, string name) => StoreOf(runner).Find(name)
        ?? throw LocalRefusal.NotFound(
            $"container {runner.Name} has no checkpoint \"{name}\"; see `orc checkpoint ls {runner.Name}`");

    private CheckpointStore StoreOf(LocalRunner runner) => new(
        table.Around.Engine,
        runner.Container ?? throw LocalRefusal.Conflict($"container {runner.Name} is being created or removed"));
}
