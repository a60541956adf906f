using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Compares a project's files with its containers. The files may have been edited since, or may have taken
/// variables from a shell.</summary>
internal static class ProjectDifference
{
    /// <summary>Returns null if the files describe the containers. The text has no values, which may be passwords.
    /// </summary>
    public static string? Find(DockerStack stack, StackSpec spec)
    {
        var (written, present) = (spec.Services.Select(each => each.Name), stack.Workloads.Select(each => each.Name));
        if (written.Except(present).FirstOrDefault() is { } unused)
            return $"service {unused} has no container";
        if (present.Except(written).FirstOrDefault() is { } unknown)
            return $"they have no active service {unknown}";
        return (from workload in stack.Workloads
                let service = spec.Services.First(each => each.Name == workload.Name)
                from container in workload.Present
                from difference in Compare(spec, service, container)
                select $"service {workload.Name} runs with another value of {difference}").FirstOrDefault();
    }

    private static IEnumerable<string> Compare(StackSpec stack, ServiceSpec service, DockerContainer container)
    {
        var (spec, config, image) = (service.Container, container.Config, container.Image["Config"]);
        var variables = image["Env"].Variables;
        foreach (var (name, value) in spec.Environment)
            variables[name] = value;
        var present = config["Env"].Variables;
        foreach (var variable in variables.Except(present).Concat(present.Except(variables)))
            yield return $"the variable {variable.Key}";
        foreach (var label in spec.Labels.Except(config["Labels"].Map))
            yield return $"the label {label.Key}";
        var hasEntrypoint = spec.EntrypointSet || spec.Entrypoint.Count > 0;
        IEnumerable<string> command = spec.Command.Count > 0 || hasEntrypoint ? spec.Command : image["Cmd"].Texts;
        IEnumerable<string> entrypoint = hasEntrypoint ? spec.Entrypoint : image["Entrypoint"].Texts;
        if (!entrypoint.Concat(command).SequenceEqual([.. config["Entrypoint"].Texts, .. config["Cmd"].Texts]))
            yield return "command";
        if (config["User"].Text != (spec.User.Length > 0 ? spec.User : image["User"].Text))
            yield return "user";
        if (container.Host["Memory"].Number != (service.Limits?.MemoryBytes ?? 0))
            yield return "its memory limit";
        var joined = container.Json["NetworkSettings"]["Networks"].Entries.Select(network => network.Name);
        if (service.Networks.Count > 0 && joined.Except(
            service.Networks.Select(n => NetworkNames.IdOf(stack.Name, n))).Any())
            yield return "networks";
        if (!HasPorts(service, container))
            yield return "ports";
        if (!HasMounts(stack, spec, container))
            yield return "volumes";
    }

    private static bool HasPorts(ServiceSpec service, DockerContainer container)
    {
        var published = container.Host["PortBindings"].Entries
            .SelectMany(port => port.Value.Items.Select(binding => $"{binding["HostPort"].Text}:{port.Name}"));
        return published.ToHashSet().SetEquals(
            service.Ports.Select(port => $"{port.Published}:{port.Target}/{port.Protocol}".ToLowerInvariant()));
    }

    private static bool HasMounts(StackSpec stack, ContainerSpec spec, DockerContainer container)
    {
        var unnamed = DataMount.Of(container).Where(mount => mount.IsUnnamed).Select(mount => mount.Target);
        var present = container.Json["Mounts"].Items.Where(mount => mount["Type"].Text != "tmpfs")
            .ExceptBy(unnamed.Concat(spec.Secrets.Select(file => file.Target)), mount => mount["Destination"].Text)
            .Select(mount => (
                mount["Type"].Text == "volume" ? mount["Name"].Text : DataPaths.Normalize(mount["Source"].Text),
                DataPaths.Normalize(mount["Destination"].Text)));
        return present.ToHashSet().SetEquals(spec.Mounts.Where(mount => mount.Source.Length > 0).Select(mount => (
            VolumeNames.Of(stack.Name, mount) ?? DataPaths.Normalize(mount.Source),
            DataPaths.Normalize(mount.Target))));
    }
}
