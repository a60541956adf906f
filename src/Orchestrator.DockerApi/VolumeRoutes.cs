using System.Net;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Display;
using Orchestrator.DockerApi.Swarm;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Volumes;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Checks;

namespace Orchestrator.DockerApi;

internal sealed class VolumeRoutes(MachineUseCases machine, SwarmAccess swarm)
{
    private readonly MachineVolumes _volumes = machine.Volumes;

    public IEnumerable<ApiRoute> All =>
    [
        new("GET /volumes", ListAsync, RouteAccess.Read),
        new("GET /volumes/*", call => call.AnswerAsync(Show(Find(call.Name), call.Rights)), RouteAccess.Read),
        new("POST /volumes/create", CreateAsync), new("POST /volumes/prune", PruneAsync),
        new("DELETE /volumes/*", call => call.AnswerAfterAsync(RemoveAsync(call))),
    ];

    public static JsonObject ShowWithUsage(LocalVolume volume) => DockerJson.Of(volume).With(Json.One(
        "UsageData",
        new JsonObject { ["Size"] = FileTree.SizeBytes(volume.Path), ["RefCount"] = volume.UsedBy.Count }));

    // The options of a network file system can contain a password.
    private static JsonObject Show(LocalVolume volume, SocketRights rights) =>
        DockerJson.Of(volume).With(rights.IsRoot ? [] : Json.One("Options", null));

    private LocalVolume? TryFind(string name) => _volumes.List([]).FirstOrDefault(volume => volume.Name == name);

    private LocalVolume Find(string name) =>
        TryFind(name) ?? throw DockerException.NotFound($"get {name}: no such volume");

    private Task ListAsync(DockerCall call)
    {
        call.Query.Read("filters", "error reading volume filters: invalid filter", filters => filters.Entries);
        call.Query.CheckSwitchFilter("dangling");
        return call.AnswerAsync(new JsonObject
        {
            ["Volumes"] = Json.List(_volumes.List(call.Query.Filters), v => Show(v, call.Rights)), ["Warnings"] = null,
        });
    }

    private async Task CreateAsync(DockerCall call)
    {
        var body = await call.ReadAsync();
        var (name, labels, options) = (body["Name"].Text, body["Labels"].Map, body["DriverOpts"].Map);
        if (body["Driver"].Text is not ("" or "local") and var driver)
            throw DockerException.NoPlugin(driver, "expected local")
                .After($"create {name}: error looking up volume plugin {driver}");
        DockerException.ThrowFirst(FindFaults(options).Select(fault => $"create {name}: {fault}"));
        body.RefuseUnread();
        await call.AnswerAsync(DockerJson.Of(_volumes.Create(name, labels, options)), HttpStatusCode.Created);
    }

    private static IEnumerable<string> FindFaults(Dictionary<string, string> options) =>
    [
        .. options.Keys.Except(["type", "device", "o"])
            .Select(name => $"invalid option: \"{name}\"; expected type, device or o"),
        .. from name in (string[])["device", "type"]
           where options.Count > 0 && !options.ContainsKey(name)
           select $"missing required option: \"{name}\"",
    ];

    // Docker's force only ignores a missing volume. So it never overrules the cluster, which may need the data.
    private async Task RemoveAsync(DockerCall call)
    {
        if (call.Query.IsOn("force") && TryFind(call.Name) is null)
            return;
        if (Find(call.Name) is { OfCluster: false, UsedBy: { Count: > 0 } users })
            throw DockerException.Conflict($"remove {call.Name}: volume is in use - [{string.Join(", ", users)}]");
        if (!Find(call.Name).OfCluster)
            await _volumes.RemoveAsync(call.Name, force: false);
        else
            await RemoveFromClusterAsync(call);
    }

    // The request of Docker has no place for a consent.
    private async Task RemoveFromClusterAsync(DockerCall call)
    {
        var cluster = swarm.Find(call)
            ?? throw DockerException.Conflict($"volume {call.Name} belongs to the cluster; use `orc volume rm`");
        try
        {
            await cluster.Api.RemoveVolumeAsync(new() { Name = call.Name, Node = swarm.NodeId }, cluster.Options);
        }
        catch (RpcException refusal) when (RiskTrailer.Read(refusal) is [var id, ..])
        {
            throw DockerException.Conflict(
                $"{refusal.Status.Detail}\ndocker has no --accept, so run `orc volume rm --accept {id} {call.Name}`");
        }
    }

    private async Task PruneAsync(DockerCall call)
    {
        call.Query.CheckSwitchFilter("all", "invalid filter 'all'");
        var isAll = call.Query.Filters.ToLookup(filter => filter.StartsWith("all=", StringComparison.Ordinal));
        var all = call.Minor < 42 || isAll[true].Any(filter => filter is "all=true" or "all=1");
        var (names, bytes) = await _volumes.PruneAsync(all, isAll[false]);
        await call.AnswerAsync(new JsonObject { ["VolumesDeleted"] = Json.List(names), ["SpaceReclaimed"] = bytes });
    }
}
