using Orchestrator.DockerSpecs;

namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>The connections to a Docker host, or to all nodes of its Swarm.</summary>
internal sealed class DockerFleet(Func<string, IHostLink> reach) : IDisposable
{
    private readonly List<(string Name, DockerHost Host, HostFiles Files)> _machines = [];

    /// <summary>The machine that the user has named. In a Swarm, it is a manager.</summary>
    public DockerHost First => _machines[0].Host;

    public IEnumerable<string> Names => _machines.Select(machine => machine.Name);

    public DockerHost HostOf(string machine) => Find(machine).Host;

    public HostFiles FilesOf(string machine) => Find(machine).Files;

    /// <param name="others">The destinations of ssh for nodes that their address in the Swarm does not reach.</param>
    public void Connect(string destination, IReadOnlyDictionary<string, string> others, CancellationToken cancellation)
    {
        var first = new DockerHost(destination, reach(destination), cancellation);
        _machines.Add(("", first, new HostFiles(first)));
        var info = first.Get("/info");
        if (info["Runtimes"].Entries is [("orc-runtime", _)])
            throw new RefusedException($"{destination}: the command docker reaches Orchestrator there, and not Docker");
        _machines[0] = _machines[0] with { Name = info["Name"].Text };
        if (info["Swarm"]["LocalNodeState"].Text is "" or "inactive")
            return;
        if (!info["Swarm"]["ControlAvailable"].IsTrue)
            throw new RefusedException($"{destination} is in a Swarm, but is no working manager; name a manager");
        var nodes = first.Get("/nodes").Items;
        foreach (var node in nodes)
            if (node["ID"].Text == info["Swarm"]["NodeID"].Text)
                _machines[0] = _machines[0] with { Name = NameOf(node, nodes) };
            else
                AddNode(node, NameOf(node, nodes), others, cancellation);
    }

    public DockerSurvey Survey()
    {
        var isSwarm = First.Get("/info")["Swarm"]["ControlAvailable"].IsTrue;
        IReadOnlyList<RequestJson> List(string path) => isSwarm ? First.Get(path).Items : [];
        var services = List("/services");
        return new DockerSurvey([.. _machines.Select(machine => Examine(machine.Name, machine.Host, services))])
        {
            Services = services, Configs = List("/configs"), Secrets = List("/secrets"),
            // The list of networks lacks "host" and "bridge" under the ids that they have in the Swarm.
            ServiceNetworks =
            [
                .. services.SelectMany(Workload.AttachmentsOf).Select(attachment =>
                    attachment["Target"].Text).Distinct()
                    .Select(id => First.Get($"/networks/{Uri.EscapeDataString(id)}?scope=swarm")),
            ],
        };
    }

    public void Dispose()
    {
        foreach (var (_, host, files) in _machines)
        {
            files.Dispose();
            host.Dispose();
        }
    }

    private (string Name, DockerHost Host, HostFiles Files) Find(string machine) =>
        _machines.Find(known => known.Name == machine) is { Host: not null } found ? found
            : throw new RefusedException($"Docker has no machine \"{Text.OneLine(machine)}\"");

    private static string NameOf(RequestJson node, IReadOnlyList<RequestJson> nodes)
    {
        var hostname = node["Description"]["Hostname"].Text;
        return nodes.Count(other => other["Description"]["Hostname"].Text == hostname) == 1 ? hostname
            : node["ID"].Text;
    }

    // A node that does not answer may have the only copy of a volume, whose service would then begin empty.
    private void AddNode(
        RequestJson node, string name, IReadOnlyDictionary<string, string> others, CancellationToken cancellation)
    {
        var shown = Text.OneLine(name);
        if (node["Status"]["State"].Text != "ready")
            throw new RefusedException(
                $"the Swarm's node {shown} is down, and may have data; bring it back, or run `docker node rm {shown}`");
        var destination = others.GetValueOrDefault(name) ?? UsualDestination(node);
        var host = new DockerHost(destination, reach(destination), cancellation);
        _machines.Add((name, host, new HostFiles(host)));
        var remedy = $"say how to reach the Swarm's node {shown}, with `--ssh {shown}=USER@HOST`";
        try
        {
            if (host.Get("/info")["Swarm"]["NodeID"].Text != node["ID"].Text)
                throw new RefusedException($"{host.Destination} is another machine");
        }
        catch (RefusedException e)
        {
            throw new RefusedException($"{e.Message}\n{remedy}", e.ExitCode);
        }
    }

    private string UsualDestination(RequestJson node)
    {
        var address = node["Status"]["Addr"].Text;
        // Swarm sometimes shows this address for a manager.
        if (address == "0.0.0.0" && node["ManagerStatus"]["Addr"].Text is var own && own.Contains(':'))
            address = own[..own.LastIndexOf(':')].Trim('[', ']');
        var named = First.Destination.Replace("ssh://", "", StringComparison.Ordinal);
        return named[..(named.LastIndexOf('@') + 1)] + address;
    }

    private DockerMachine Examine(string name, DockerHost host, IReadOnlyList<RequestJson> services)
    {
        List<RequestJson> containers =
        [
            .. host.Get("/containers/json?all=1").Items.Where(each => !each["Labels"].Map.ContainsKey(HostFiles.Label))
                .Select(each => host.Find($"/containers/{each["Id"].Text}/json")).OfType<RequestJson>(),
        ];
        var images = containers.Select(container => container["Image"].Text)
            .Union(services.Select(service => service["Spec"]["TaskTemplate"]["ContainerSpec"]["Image"].Text));
        var machine = new DockerMachine(name, host.Get("/info"))
        {
            Containers = containers, Volumes = host.Get("/volumes")["Volumes"].Items,
            Networks = host.Get("/networks").Items,
            Images = [.. images.Select(image => host.Find($"/images/{image}/json")).OfType<RequestJson>()],
        };
        var paths = containers.SelectMany(json => DataMount.Of(new DockerContainer(machine, json)))
            .Concat(services.SelectMany(service => DataMount.Of(service, machine))).Select(mount => mount.Written);
        return machine with { RealPaths = FilesOf(name).Questions.Resolve([.. paths]) };
    }
}
