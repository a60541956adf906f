using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Containers;

/// <summary>Gives the rows of containers the fields and the filters of <c>docker ps</c>.</summary>
internal static class ContainerRows
{
    private const int CommandWidth = 24;

    public static string CommandOf(LocalContainer container, bool isWhole)
    {
        var command = $"\"{string.Join(' ', container.Command)}\"";
        return isWhole || command.Length <= CommandWidth ? command : command[..(CommandWidth - 2)] + "…\"";
    }

    public static string TimeOf(long milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds(milliseconds)
        .ToString("yyyy-MM-dd HH:mm:ss '+0000 UTC'", CultureInfo.InvariantCulture);

    public static RowFacts FactsOf(LocalContainer container, bool isWhole)
    {
        var (spec, mounts) = (container.Spec.Container, container.Mounts);
        var sources = mounts.Select(mount => mount.Name.Length > 0 ? mount.Name : mount.Source)
            .Where(source => source.Length > 0).ToList();
        var fields = new JsonObject
        {
            ["Command"] = CommandOf(container, isWhole), ["CreatedAt"] = TimeOf(container.CreatedMs),
            ["ID"] = isWhole ? container.Id : Text.ShortId(container.Id), ["Image"] = spec.Image,
            ["LocalVolumes"] = $"{mounts.Count(mount => mount.Type == MountType.Volume)}",
            ["Mounts"] = string.Join(',', sources), ["Names"] = container.Name,
            ["Networks"] = string.Join(',', container.Addresses.Keys), ["Ports"] = ContainerWords.Ports(container),
            ["RunningFor"] = $"{Text.Age(container.CreatedMs)} ago", ["Size"] = "0B",
            ["State"] = ContainerWords.State(container.State), ["Status"] = ContainerWords.Status(container),
        };
        var facts = RowFacts.Of(fields, spec.Labels);
        var searched = facts.Searched;
        (searched["id"], searched["name"]) = ([container.Id], [container.Name, $"/{container.Name}"]);
        searched["status"] = [ContainerWords.State(container.State)];
        searched["health"] = [ContainerWords.Health(container.Health)];
        searched["exited"] = container.State == LocalState.LocalExited ? [$"{container.ExitCode}"] : [];
        searched["ancestor"] = [spec.Image, spec.Image[..Math.Max(0, spec.Image.LastIndexOf(':'))]];
        searched["volume"] = [.. sources, .. mounts.Select(mount => mount.Target)];
        searched["network"] = container.Addresses.Keys;
        searched["publish"] = container.Ports.Select(port => $"{port.Published}");
        return facts;
    }
}
