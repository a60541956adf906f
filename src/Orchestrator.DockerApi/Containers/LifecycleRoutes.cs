using System.Net;
using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Starts, stops, changes and removes containers.</summary>
internal sealed class LifecycleRoutes(MachineUseCases machine)
{
    private const int GraceSecondsMost = 30 * 86_400, MaxEmptyBodyBytes = 7;
    private readonly ContainerLifecycle _lifecycle = machine.Lifecycle;

    public IEnumerable<ApiRoute> All =>
    [
        new("POST /containers/*/start", StartAsync),
        new ApiRoute("POST /containers/*/stop", StopAsync)
            .Rewording((refusal, name) => RewordSignal(refusal, $"cannot stop container: {name}")),
        new ApiRoute("POST /containers/*/kill", KillAsync)
            .Rewording((refusal, name) => refusal.After($"cannot kill container: {name}")),
        new("POST /containers/*/wait", WaitAsync),
        new("POST /containers/*/update", UpdateAsync), new("POST /containers/prune", PruneAsync),
        Change("restart", (id, call) => _lifecycle.RestartAsync(id, GraceOf(call), call.Query["signal"]))
            .Rewording((refusal, name) => RewordSignal(refusal, $"Cannot restart container {name}")),
        Change("pause", (id, call) => machine.FindRunning(call).State == LocalState.LocalPaused
            ? throw DockerException.Conflict($"Container {id} is already paused") : _lifecycle.PauseAsync(id)),
        Change("unpause", (id, call) => machine.Find(call).State != LocalState.LocalPaused
            ? throw DockerException.Failed($"Container {id} is not paused") : _lifecycle.UnpauseAsync(id)),
        Change("rename", RenameAsync),
        new("DELETE /containers/*", call => call.Name.Split('/') is [var container, "checkpoints", var checkpoint]
            ? new CheckpointRoutes(machine).RemoveAsync(call, container, checkpoint) : RemoveAsync(call)),
    ];

    private ApiRoute Change(string verb, Func<string, DockerCall, Task> change) =>
        new($"POST /containers/*/{verb}", call => call.AnswerAfterAsync(change(machine.FindLocal(call.Name).Id, call)));

    private static DockerException? RewordSignal(DockerException refusal, string words) =>
        refusal.Reason?.Cause == RefusalCause.BadSignal ? DockerException.Failed(refusal.Message).After(words) : null;

    private async Task RenameAsync(string id, DockerCall call)
    {
        var name = call.Query["name"];
        if (name.Length == 0)
            throw DockerException.Invalid("Neither old nor new names may be empty");
        if (name.TrimStart('/') == machine.Find(call).Name)
            throw DockerException.Invalid("Renaming a container with the same name as its current name");
        try
        {
            await ContainerRoutes.ExplainTakenAsync(machine, call, _lifecycle.RenameAsync(id, name));
        }
        catch (Exception e) when (DockerException.Of(e) is { } refusal)
        {
            throw refusal.After("Error when allocating new name");
        }
    }

    private Task StartAsync(DockerCall call) => machine.FindLocal(call.Name) switch
    {
        _ when call.Request.ContentLength > MaxEmptyBodyBytes => throw DockerException.Invalid(
            "starting container with non-empty request body is not supported; send its settings when you create it"),
        var container when call.Query["checkpoint"].Length > 0 => RestoreAsync(call, container.Id),
        { State: LocalState.LocalPaused } =>
            throw DockerException.Conflict("cannot start a paused container, try unpause instead"),
        { State: LocalState.LocalRunning } => call.AnswerAfterAsync(Task.CompletedTask, HttpStatusCode.NotModified),
        var container => call.AnswerAfterAsync(StartOrRemoveAsync(container)),
    };

    private Task RestoreAsync(DockerCall call, string id)
    {
        CheckpointRoutes.RefuseDirectory(call.Query["checkpoint-dir"]);
        return call.AnswerAfterAsync(machine.Checkpoints.RestoreAsync(id, call.Query["checkpoint"]));
    }

    private async Task StartOrRemoveAsync(LocalContainer container)
    {
        try
        {
            await StartOrExplainAsync(container.Id);
        }
        catch when (container.Spec.AutoRemove)
        {
            // `docker run --rm` waits for the removal also after a failed start.
            await _lifecycle.RemoveAsync(container.Id, force: true, volumes: true);
            throw;
        }
    }

    // Docker blames the client only if the command cannot be run.
    private async Task StartOrExplainAsync(string id)
    {
        try
        {
            await _lifecycle.StartAsync(id);
        }
        catch (ContainerException e) when (e.Reason is null)
        {
            var isCommand = machine.Containers.List(true, [$"id={id}"]) is [] or [{ ExitCode: 126 or 127 }];
            throw (isCommand ? DockerException.Invalid(e.Message) : DockerException.Failed(e.Message))
                .After("failed to create task for container");
        }
    }

    private Task StopAsync(DockerCall call)
    {
        var (container, grace) = (machine.Find(call), GraceOf(call));
        if (container.State is LocalState.LocalCreated or LocalState.LocalExited)
            return call.AnswerAfterAsync(Task.CompletedTask, HttpStatusCode.NotModified);
        var usual = LocalSetup.Grace(container.Spec.Container) ?? Timeout.InfiniteTimeSpan;
        return call.AnswerAfterAsync(machine.Containers.IsReplica(container.Id)
            ? machine.Containers.StopReplicaAsync(container.Id, grace ?? usual)
            : _lifecycle.StopAsync(container.Id, grace, call.Query["signal"]));
    }

    private Task KillAsync(DockerCall call)
    {
        if (machine.Find(call).State == LocalState.LocalRestarting && call.Query["signal"] is "" or "KILL" or "SIGKILL")
            return StopAsync(call);
        var id = machine.FindRunning(call).Id;
        if (!machine.Containers.IsReplica(id))
            return call.AnswerAfterAsync(_lifecycle.KillAsync(id, call.Query["signal"]));
        machine.Containers.SignalReplica(id, call.Query["signal"]);
        return call.AnswerAfterAsync(Task.CompletedTask);
    }

    private async Task WaitAsync(DockerCall call)
    {
        var condition = call.Query["condition"] switch
        {
            "" or "not-running" => WaitCondition.NotRunning,
            "next-exit" => WaitCondition.NextExit,
            "removed" => WaitCondition.Removed,
            var other => throw DockerException.Invalid(
                $"invalid condition: \"{other}\"; expected not-running, next-exit or removed"),
        };
        var waiting = _lifecycle.WaitAsync(machine.FindLocal(call.Name).Id, condition, call.Left, endsAtRestart: true);
        await call.BeginAsync();
        await call.SendAsync(Json.One("StatusCode", (await waiting).ExitCode));
    }

    private async Task UpdateAsync(DockerCall call)
    {
        var body = await call.ReadAsync();
        DockerException.ThrowFirst(LimitFaults.Find(body.Peek()));
        var id = machine.FindLocal(call.Name).Id;
        try
        {
            await _lifecycle.UpdateAsync(id, LimitRequest.Read(body));
        }
        catch (LocalRefusal e) when (e.Kind == LocalRefusalKind.Invalid)
        {
            throw DockerException.Conflict($"Cannot update container {id}: {e.Message}");
        }
        await call.AnswerAsync(Json.One("Warnings", Json.List(body.Warnings())));
    }

    private Task RemoveAsync(DockerCall call)
    {
        if (call.Query.IsOn("force") && !call.Query.IsOn("link") && machine.Containers.IsReplica(machine.Find(call).Id))
            return KillAsync(call);
        var (container, force) = (machine.FindLocal(call.Name), call.Query.IsOn("force"));
        if (call.Query.IsOn("link"))
            throw DockerException.Failed("Conflict, cannot remove the link; create the container again without it");
        return !force && (ContainerWords.HasProcess(container) || container.State == LocalState.LocalRestarting)
            ? throw DockerException.Conflict($"cannot remove container \"/{container.Name}\": container is "
                + $"{ContainerWords.State(container.State)}: stop the container before removing or force remove")
            : call.AnswerAfterAsync(_lifecycle.RemoveAsync(container.Id, force, call.Query.IsOn("v")));
    }

    private async Task PruneAsync(DockerCall call)
    {
        var (ids, bytes) = await machine.List.PruneAsync(call.Query.Filters);
        await call.AnswerAsync(new JsonObject { ["ContainersDeleted"] = Json.List(ids), ["SpaceReclaimed"] = bytes });
    }

    private static TimeSpan? GraceOf(DockerCall call) => call.Query.Number("t", int.MinValue) switch
    {
        null => null,
        < 0 or > GraceSecondsMost => Timeout.InfiniteTimeSpan,
        var seconds => TimeSpan.FromSeconds(seconds.Value),
    };
}
