using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Containers;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Connects a client to the main process of a container.</summary>
internal sealed class AttachRoutes(MachineUseCases machine)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("POST /containers/*/attach", AttachAsync), new("POST /containers/*/resize", ResizeAsync),
        ApiRoute.Unsupported("GET /containers/*/attach/ws", "WebSockets are not supported; use POST .../attach"),
    ];

    private async Task AttachAsync(DockerCall call)
    {
        var container = machine.FindLocal(call.Name);
        if (container.State == LocalState.LocalPaused)
            throw DockerException.Conflict($"container {container.Name} is paused, unpause the container first");
        await call.Request.Body.CopyToAsync(Stream.Null, call.Left);
        var keys = container.Spec.Container.Tty ? DetachKeys.Parse(call.Query["detachKeys"]) : null;
        var withInput = call.Query.IsOn("stdin") && container.Spec.Container.StdinOpen;
        var attaching = call.Query.IsOn("stream")
            ? await machine.Attachments.AttachToRunAsync(container.Id, withInput, call.Connection.HasLeft, call.Left)
            : Task.FromResult<AttachSession?>(null);
        // The session is awaited first, so that it is closed even if the client has left.
        var opening = OpenAsync(call, container);
        await using var session = await attaching;
        using var frames = await opening;
        if (session is null)
            return;
        await session.WhenAttachedAsync(CancellationToken.None);
        await using var input = !withInput ? null
            : new ClientInput(call, keys, session.WriteAsync, () => EndInputAsync(call, container.Spec, session));
        await PassOutputAsync(call, session, frames).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (input is not null && call.Left.IsCancellationRequested)
            await input.DrainAsync();
    }

    private async Task<OutputFrames> OpenAsync(DockerCall call, LocalContainer container)
    {
        var replays = call.Query.IsOn("logs") && container.State != LocalState.LocalCreated;
        var frames = await call.HijackAsync(container.Spec.Container.Tty);
        if (replays)
            await foreach (var line in machine.Logs.ReadRunAsync(container.Id, new(), call.Left))
                if (call.Query.IsOn(line.Stderr ? "stderr" : "stdout"))
                    await frames.WriteLineAsync(line.Stderr, "", line.Text);
        return frames;
    }

    // A container from `run -d -i` keeps its input for the next client, so the end of the input only detaches.
    private static Task EndInputAsync(DockerCall call, LocalSpec spec, AttachSession session)
    {
        if (!spec.StdinOnce)
            call.Connection.Abort();
        return spec is { StdinOnce: true, Container.Tty: false } ? session.EndInputAsync() : Task.CompletedTask;
    }

    private static async Task PassOutputAsync(DockerCall call, AttachSession session, OutputFrames frames)
    {
        var (output, errors) = (call.Query.IsOn("stdout"), call.Query.IsOn("stderr"));
        while (await session.ReadAsync(call.Left) is { } piece)
            if (piece.Stream == AttachedStream.Gap)
                await frames.WriteLineAsync(true, ContainerAttachments.DescribeGap(piece), default);
            else if (piece.Stream == AttachedStream.Errors ? errors : output)
                await frames.WriteAsync(piece.Stream == AttachedStream.Errors, piece.Bytes);
    }

    private Task ResizeAsync(DockerCall call)
    {
        machine.Containers.Resize(machine.FindRunning(call).Id, call.Query.Size.Columns, call.Query.Size.Rows);
        return Task.CompletedTask;
    }
}
