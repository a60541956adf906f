using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using Orchestrator.Model.Templating;
using static Orchestrator.DockerSpecs.ComposeValues;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Writes a service of Swarm as one of a compose file.</summary>
internal sealed class SwarmService(StackDraft draft, Workload workload, ServiceData data)
{
    // Only the fields that this class reads count as carried over, so it needs a spec that nothing else has read.
    private readonly RequestJson _spec = RequestJson.Of(workload.Service!.Copy("Spec")!);

    public JsonObject Write(string image)
    {
        var (task, container) = (_spec["TaskTemplate"], _spec["TaskTemplate"]["ContainerSpec"]);
        var networks = task["Networks"].Items.Concat(_spec["Networks"].Items)
            .Select(attachment => (Attachment: attachment, Network: FindNetwork(attachment["Target"].Text))).ToList();
        var isHost = networks.RemoveAll(each => each.Network["Name"].Text == "host") > 0;
        networks.RemoveAll(each => each.Network["Name"].Text == "bridge");
        var service = ServiceSection.WriteContainer(container, image).With(Section(
            ("ports", Json.List(_spec["EndpointSpec"]["Ports"].Items, WritePort)),
            ("volumes", WriteMounts(container["Mounts"])),
            ("secrets", Each(container["Secrets"], file =>
                ServiceSection.WriteFile(file, SecretKind.Secret, name => AddSecret(name.Text)))),
            ("configs", Each(container["Configs"], file =>
                ServiceSection.WriteFile(file, SecretKind.Config, name => draft.AddConfig(name.Text)))),
            ("network_mode", isHost ? "host" : null),
            ("networks",
                Json.Map(networks, each => draft.AddNetwork(each.Network), each => WriteAliases(each.Attachment))),
            ("logging", WriteLogging(task["LogDriver"])), ("deploy", WriteDeploy())) ?? []);
        if (isHost)
            service.Remove("hostname");
        Describe();
        return service;
    }

    private RequestJson FindNetwork(string id) =>
        draft.Facts.Survey.ServiceNetworks.FirstOrDefault(network => network["Id"].Text == id)
        ?? throw new RefusedException($"service {workload.Name}: Docker has no network {id}");

    private JsonObject WriteAliases(RequestJson attachment) => Section(
        ("aliases",
            Json.List(attachment["Aliases"].Texts.Where(alias => alias != workload.Name).Select(Escape)))) ?? [];

    // Clients know the port that Swarm has chosen, so it stays.
    private JsonObject WritePort(RequestJson port)
    {
        var chosen = workload.Service!["Endpoint"]["Ports"].Items.FirstOrDefault(other =>
            other["TargetPort"].Number == port["TargetPort"].Number && other["Protocol"].Text == port["Protocol"].Text);
        return ServiceSection.WritePort(port, $"{chosen?["PublishedPort"].Number ?? 0}")!;
    }

    private JsonArray WriteMounts(RequestJson mounts)
    {
        foreach (var mount in mounts.Items.Where(mount => data.Mounts.ContainsKey(mount["Target"].Text)))
            mount.Ignore("Type", "Source", "ReadOnly", "Consistency", "VolumeOptions");
        // The comparison with a container names those of its options that do not move.
        foreach (var mount in workload.Present.Count > 0 ? mounts.Items : [])
            mount.Ignore("BindOptions");
        var unchanged = mounts.Items.Where(mount => !data.Mounts.ContainsKey(mount["Target"].Text));
        return new JsonArray(
            [.. unchanged.Select(mount => ServiceSection.WriteMount(mount, AddVolume)), .. data.Mounts.Values]);
    }

    // A volume that was made by hand has its options only on its machine.
    private string AddVolume(RequestJson name, RequestJson options)
    {
        options.Ignore("Labels");
        var (driver, settings) = (options["DriverConfig"]["Name"].Text, options["DriverConfig"]["Options"].Map);
        var machines = workload.Present.Select(each => each.Machine).Concat(draft.Facts.Survey.Machines);
        return machines.Select(machine =>
            machine.FindVolume(name.Text)).OfType<RequestJson>().FirstOrDefault() is { } made
            ? draft.AddVolume(name.Text, made["Driver"].Text, made["Options"].Map)
            : draft.AddVolume(name.Text, driver, settings);
    }

    private string AddSecret(string name)
    {
        if (draft.Facts.Survey.Secrets.Any(each =>
            each["Spec"]["Name"].Text == name && each["Spec"]["Templating"].Exists))
            draft.Notes.Add($"secret {name} is a template; all replicas get the text that one task has now");
        return draft.AddSecret(name);
    }

    private static JsonObject? WriteLogging(RequestJson driver) =>
        driver["Name"].Text is var name && (name.Length == 0 || ContainerService.IsKept(name))
            ? ServiceSection.WriteLogging(driver) : null;

    private JsonObject WriteDeploy()
    {
        var labels = _spec["Labels"].Map.Where(label =>
            label.Key is not (SwarmNames.StackLabel or SwarmNames.ImageLabel))
            .ToDictionary();
        if (draft.Stack.Kind == DockerStackKind.Service)
            labels[SwarmNames.AloneLabel] = TemplateValues.OwnName;
        var deploy = DeploySection.Write(_spec, labels) ?? [];
        if (workload.IsFinished)
        {
            deploy["replicas"] = 0;
            draft.Notes.Add($"service {workload.Name} has ended, so it gets no replica");
        }
        List<string> constraints =
        [
            .. _spec["TaskTemplate"]["Placement"]["Constraints"].Texts.Except([Workload.StopConstraint])
                .Select(Translate).Union(data.Constraints),
        ];
        if (constraints.Count > 0)
            (deploy["placement"] ??= new JsonObject())["constraints"] = Json.List(constraints.Select(Escape));
        else
            deploy["placement"]?.AsObject().Remove("constraints");
        return deploy;
    }

    // The machines have other names and ids in the cluster.
    private string Translate(string constraint)
    {
        var sign = constraint.Contains("!=", StringComparison.Ordinal) ? "!=" : "==";
        if (constraint.Split(sign, 2, StringSplitOptions.TrimEntries) is not [var field, var value])
            return constraint;
        var machine = draft.Facts.Survey.Machines.FirstOrDefault(each =>
            (field, value) == ("node.id", each.SwarmId) || (field, value) == ("node.hostname", each.Name));
        return machine is null ? constraint : $"node.hostname {sign} {draft.Facts.Nodes[machine.Name].Node}";
    }

    private void Describe()
    {
        var task = _spec["TaskTemplate"];
        _spec.Ignore("Name");
        task.Ignore("Runtime", "ForceUpdate");
        task["Placement"].Ignore("Platforms");
        task["ContainerSpec"].Ignore("Image");
        draft.Notes.AddRange(_spec.FindUnread().Select(path => $"service {workload.Name}: {path} is not carried over"));
        if (draft.Stack is { Kind: not DockerStackKind.Service } stack && stack.Name != stack.Prefix)
            draft.Notes.Add($"service {workload.Name} no longer has the name {stack.Prefix}_{workload.Name} in DNS; "
                + "give it that alias if others call it so");
        if (workload.IsJob)
            draft.Notes.Add($"service {workload.Name} is a job, which the cluster will run again");
    }
}
