using System.Net;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local.UseCases;

namespace Orchestrator.DockerApi.Containers;

internal sealed class CheckpointRoutes(MachineUseCases machine)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("GET /containers/*/checkpoints", ListAsync), new("POST /containers/*/checkpoints", CreateAsync),
    ];

    public static void RefuseDirectory(string directory)
    {
        if (directory.Length > 0)
            throw DockerException.Invalid("--checkpoint-dir is not supported; a checkpoint stays with its container");
    }

    public Task RemoveAsync(DockerCall call, string container, string checkpoint)
    {
        RefuseDirectory(call.Query["dir"]);
        return call.AnswerAfterAsync(machine.Checkpoints.RemoveAsync(machine.FindLocal(container).Id, checkpoint));
    }

    private Task ListAsync(DockerCall call)
    {
        RefuseDirectory(call.Query["dir"]);
        var checkpoints = machine.Checkpoints.List(machine.FindLocal(call.Name).Id);
        return call.AnswerAsync(Json.List(checkpoints, checkpoint => Json.One("Name", checkpoint.Name)));
    }

    private async Task CreateAsync(DockerCall call)
    {
        var (body, id) = (await call.ReadAsync(), machine.FindLocal(call.Name).Id);
        RefuseDirectory(body["CheckpointDir"].Text);
        await call.AnswerAfterAsync(machine.Checkpoints.CreateAsync(
            id, body["CheckpointID"].Text, !body["Exit"].IsTrue), HttpStatusCode.Created);
    }
}
