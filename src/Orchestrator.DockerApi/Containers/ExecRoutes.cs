using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Execution;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

internal sealed class ExecRoutes(MachineUseCases machine, TimeProvider clock)
{
    private const int InstancesMost = 10_000;
    private readonly ConcurrentDictionary<string, ExecInstance> _instances = [];

    public IEnumerable<ApiRoute> All =>
    [
        new("POST /containers/*/exec", CreateAsync), new("POST /exec/*/start", StartAsync),
        new("POST /exec/*/resize", ResizeAsync),
        new("GET /exec/*/json", call => call.AnswerAsync(Find(call).Show(call.Name))),
    ];

    private async Task CreateAsync(DockerCall call)
    {
        var (body, container) = (await call.ReadAsync(), machine.FindRunning(call));
        if (container.State == LocalState.LocalPaused)
            throw DockerException.Conflict($"Container {call.Name} is paused, unpause the container before exec");
        if (body["Privileged"].IsTrue && !container.Spec.Container.Privileged)
            throw body["Privileged"].Refuse("false, because a command gets the rights of its container");
        if (body["Cmd"].Texts is [])
            throw DockerException.Invalid("No exec command specified");
        MakeRoom();
        var id = RandomNumberGenerator.GetHexString(64, lowercase: true);
        _instances[id] = new(container.Id, body, clock);
        machine.Commands.TellStep(
            container.Id, "exec_create", ("execID", id), ("execCommand", string.Join(' ', body["Cmd"].Texts)));
        await call.AnswerAsync(Json.One("Id", id), HttpStatusCode.Created);
    }

    private void MakeRoom()
    {
        var isFull = _instances.Count >= InstancesMost;
        foreach (var old in _instances.Where(known => known.Value.IsExpired || (isFull && known.Value.HasEnded)))
            _instances.TryRemove(old);
        if (_instances.Count >= InstancesMost)
            throw new DockerException(HttpStatusCode.TooManyRequests, $"{InstancesMost} commands wait or run already");
    }

    private async Task StartAsync(DockerCall call)
    {
        var (body, instance) = (await call.ReadAsync(), Find(call));
        var (detaches, isRaw) = (body["Detach"].IsTrue, body["Tty"].IsTrue);
        instance.Start(call.Name, machine.Commands);
        if (detaches)
        {
            ReportEndAsync(call.Name, instance, instance.RunAsync(null, null)).Detach();
            return;
        }
        var hijacking = call.HijackAsync(isRaw);
        await Task.WhenAny(hijacking);
        using var frames = hijacking.IsCompletedSuccessfully ? await hijacking : null;
        await ReportEndAsync(call.Name, instance, instance.RunAsync(call, frames));
    }

    private async Task ReportEndAsync(string id, ExecInstance instance, Task<int> running) =>
        machine.Commands.TellStep(instance.ContainerId, "exec_die", ("execID", id), ("exitCode", $"{await running}"));

    private Task ResizeAsync(DockerCall call)
    {
        Find(call).Resize(call.Query.Size.Columns, call.Query.Size.Rows);
        return Task.CompletedTask;
    }

    private ExecInstance Find(DockerCall call) => _instances.GetValueOrDefault(call.Name)
        ?? throw DockerException.NotFound($"No such exec instance: {call.Name}");
}
