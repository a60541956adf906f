using Orchestrator.Engine.Containers;

namespace Orchestrator.Local.UseCases;

/// <summary>Attaches clients to the input and output of containers.</summary>
internal sealed class ContainerAttachments(LocalTable table)
{
    public static string DescribeGap(AttachedPiece gap) =>
        $"orc: {gap.Missed} bytes were skipped, because the client was slow";

    /// <inheritdoc cref="LocalRunner.AttachToRunAsync"/>
    public Task<Task<AttachSession?>> AttachToRunAsync(
        string name, bool withInput, Func<bool> hasLeft, CancellationToken cancellation)
    {
        var runner = table.Find(name);
        runner.Tell("attach");
        return runner.AttachToRunAsync(withInput, hasLeft, cancellation);
    }

    /// <summary>Attaches to a container that runs.</summary>
    /// <param name="name">The container.</param>
    /// <param name="withInput">Whether the client may write.</param>
    /// <param name="start">Starts the container once the client is attached, so that it misses no output.</param>
    /// <param name="cancellation">Cancels the call.</param>
    public async Task<AttachedContainer> AttachAsync(
        string name, bool withInput, bool start, CancellationToken cancellation)
    {
        var runner = table.Find(name);
        var engine = table.Around.Engine;
        AttachSession? session = null;
        try
        {
            if (start)
                await runner.StartAsync(
                    async c => session = await engine.AttachAsync(c, withInput, isLossless: true, cancellation));
            if (!runner.IsRunning && session is null)
                throw LocalRefusal.Conflict($"container {runner.Name} does not run");
            session ??= await engine.AttachAsync(runner.Run!.Container, withInput, cancellation);
            await session.WhenAttachedAsync(cancellation);
            return new AttachedContainer(runner, runner.Run!, session);
        }
        catch
        {
            if (session is not null)
                await session.DisposeAsync();
            throw;
        }
    }
}
