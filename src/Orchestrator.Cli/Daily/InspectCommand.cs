using System.CommandLine;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Stacks;
using Orchestrator.Model;

namespace Orchestrator.Cli.Daily;

/// <summary>Implements <c>orc inspect</c> for services, stacks, and the objects of this machine.</summary>
internal static class InspectCommand
{
    public static Command Create(Shell shell)
    {
        var names = new Argument<string[]>("SERVICE|STACK")
        {
            Description = $"a replica; a container, volume or image of this machine; {ServiceNames.Help}",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var (format, type) = (InspectCommands.FormatOption(), InspectCommands.TypeOption());
        var command = new Command("inspect", "Show everything about a service or a container, as JSON")
        {
            names, format, type,
        };
        PsOptions.RefuseSize(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var found = new JsonArray();
            foreach (var name in (parse.GetValue(names) ?? []).DefaultIfEmpty(""))
                foreach (var json in await FindAsync(session, name, parse.GetValue(type) ?? "", cancellation))
                    found.Add((JsonNode)(parse.GetValue(format) is null ? json
                        : await AddContainerAsync(session, json, cancellation)));
            return InspectCommands.Print(session, found, parse.GetValue(format));
        });
    }

    // The name of an image has slashes, too, so this machine is asked first.
    private static async Task<List<JsonObject>> FindAsync(
        Session session, string name, string type, CancellationToken cancellation)
    {
        var mayBeService = type.Length == 0 && NameScope.MeansCluster(session, name);
        if (mayBeService && (session.IsLaptop || name.Length == 0 || name.EndsWith('/')
            || (session.HasContext && session.FindEngineObstacle() is not null)))
            return await InspectInClusterAsync(session, name, cancellation);
        if (type == "container" && session.IsLaptop)
            return [await FindReplicaAsync(session, name, cancellation)
                ?? throw new RefusedException($"there is no replica \"{name}\"; `orc ps` lists them")];
        if (await InspectCommands.FindAsync(session, name, type, cancellation) is { } local)
            return [local];
        if (mayBeService && await NameScope.TryFindAsync(session, name, cancellation) is { } named)
            return await InspectAsync(session, named, cancellation);
        if (type is "" or "container" && session.HasContext
            && await NameScope.TryFindAsync(session, name, cancellation) is null
            && await TryFindReplicaAsync(session, name, cancellation) is { } replica)
            return [replica];
        var error = InspectCommands.DescribeMissing(name, type);
        throw new RefusedException(
            type.Length > 0 ? error : await NameScope.AddServiceAsync(session, error, "inspect", name, cancellation));
    }

    private static async Task<List<JsonObject>> InspectInClusterAsync(
        Session session, string name, CancellationToken stop)
    {
        var known = await ServiceNames.ReadAsync(session, stop);
        var replica = name.Length == 0 || known.TryFind(name) is not null || known.IsService(name) ? null
            : await FindReplicaAsync(session, await ServiceNames.CompleteAsync(session, name, stop), stop);
        return replica is not null ? [replica] : await InspectAsync(session, known.Find(name), stop);
    }

    // This machine's answer stands if the cluster cannot be asked.
    private static async Task<JsonObject?> TryFindReplicaAsync(Session session, string name, CancellationToken stop)
    {
        using var limit = new Execution.TimeLimit(NameScope.LookupTimeout, stop);
        try
        {
            return await FindReplicaAsync(session, name, limit.Token);
        }
        catch (Exception e) when (e is RpcException or RefusedException or OperationCanceledException)
        {
            return null;
        }
    }

    private static async Task<JsonObject?> FindReplicaAsync(Session session, string name, CancellationToken stop)
    {
        try
        {
            var why = await session.Api.WhyReplicaAsync(new WhyReplicaRequest { Replica = name }, null, null, stop);
            var request = new ListReplicasRequest
            {
                Stack = why.Replica.Stack, Service = why.Replica.ServiceId, All = true,
            };
            var listed = await ListedReplicas.GetAsync(session, request, stop);
            var replica = listed.Replicas.FirstOrDefault(each => each.Id == why.Replica.Id, why.Replica);
            var json =
                DockerJson.Of(ReplicaContainers.Of(replica, listed.Services.GetValueOrDefault(replica.ServiceId)));
            json["Node"] = listed.Hostnames.GetValueOrDefault(replica.NodeId, "");
            return json;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return null;
        }
    }

    // Templates are written for containers, so a service also answers with the fields of its first replica.
    private static async Task<JsonObject> AddContainerAsync(Session session, JsonObject json, CancellationToken stop)
    {
        if (json["replicas"] is JsonArray { Count: > 0 } replicas
            && await FindReplicaAsync(session, (string)replicas[0]!["id"]!, stop) is { } container)
            foreach (var (name, value) in container)
                json[name] = value?.DeepClone();
        return json;
    }

    private static async Task<List<JsonObject>> InspectAsync(
        Session session, NamedServices named, CancellationToken cancellation)
    {
        var found = new List<JsonObject>();
        foreach (var status in named.Services)
            found.Add(await ServiceCommands.InspectAsync(session, status, cancellation));
        return found;
    }
}
