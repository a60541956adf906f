using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Previews;

/// <summary>Finds the settings by which a preview could reach a node or another stack. The rules hold for all users,
/// also for the cluster's owner, because the code of a preview has had no review.</summary>
public static class PreviewRules
{
    public static IReadOnlyList<string> Errors(StackSpec spec) =>
    [
        .. spec.Services.SelectMany(service => Errors(spec.Name, service)),
        .. from network in spec.Networks
           where network.External || network.Id.Length + network.Subnet.Length + network.Ipv6Subnet.Length > 0
           select $"network {network.Name}: a preview has only networks of its own",
        .. from secret in spec.Secrets
           where secret is { Kind: SecretKind.Secret, ExternalName.Length: > 0 } && IsMounted(spec, secret)
           select $"secret {secret.Name}: the containers of a preview get no secret of the cluster",
        .. spec.Preview is { Domain.Length: > 0 } settings && !PreviewHosts.IsDomain(settings.Domain)
            ? ["x-orc-preview: domain must be a name in lower case, such as preview.example.com"]
            : Array.Empty<string>(),
    ];

    /// <summary>Returns the right for the password of a preview. Reviewers may open one that has nothing of its parent.
    /// </summary>
    public static Right RightForPassword(Stack preview) =>
        preview.PreviewData is { Volumes.Count: > 0 } or { SharedSecrets.Count: > 0 } ? Right.Deploy : Right.View;

    public static bool IsMounted(StackSpec spec, SecretSpec secret) => spec.Services
        .Any(service => service.Container.Secrets.Any(used => (used.Kind, used.Source) == (secret.Kind, secret.Name)));

    internal static IEnumerable<string> Errors(string stack, ServiceSpec service) =>
        NodeNeeds.Of(stack, service).Where(need => !PreviewPermits.IsHarmless(need)).Select(n => Explain(service, n))
            .Concat(Faults(stack, service).Where(fault => fault.IsFound).Select(fault => fault.Text))
            .Distinct().Select(error => $"service {service.Name}: {error}");

    /// <summary>Returns why no preview can have the service, or null.</summary>
    internal static string? FindNodeSetting(string stack, ServiceSpec service) =>
        NodeNeeds.Of(stack, service).Where(need => !PreviewPermits.IsHarmless(need)).Select(Describe).FirstOrDefault();

    private static string Explain(ServiceSpec service, Need need)
    {
        var files = need.Kind == "read-path" ? "put the files into the project, " : "";
        return $"{Describe(need)}; {files}remove it in a further file (-f), or write "
            + $"`x-orc-preview: {{without: [{service.Name}]}}`";
    }

    private static string Describe(Need need)
    {
        var setting = need.Value.Length == 0 || need.Kind == "namespace" ? need.Field : $"{need.Field} {need.Value}";
        return $"a preview cannot have {setting}, which reaches its node";
    }

    private static (bool IsFound, string Text)[] Faults(string stack, ServiceSpec service) =>
    [
        (service.Http.Any(route => route.Host.Contains('*')),
            "a preview needs a name for the host *; write `x-orc-preview: {domain: preview.example.com}`"),
        (service.Http.Any(route => route.Options?.BasicAuth?.Users?.Name != PreviewRoutes.Secret),
            "the routes of a preview need its password"),
        (service.Networks.Any(joined => joined.NetworkId.Length > 0), "a preview has only networks of its own"),
        (service.Container?.Mounts.Any(mount => !IsOwn(stack, mount)) == true,
            "a preview has only plain volumes of its own"),
        (service.IsScheduled() || service.AutoUpdate is not null, "a preview has no schedules and no x-orc-update"),
        (service.Priority != PreviewSpec.Priority, "a preview has the lowest priority"),
    ];

    private static bool IsOwn(string stack, MountSpec mount) =>
        mount is { External: false, VolumeId: "", Ephemeral: false, Standby: null, DriverOptions.Count: 0 }
        && !mount.SharedVolume && mount.KeptVolumes.Values.Append(VolumeNames.Of(stack, mount)).OfType<string>()
            .All(name => name.StartsWith($"{stack}_", StringComparison.Ordinal));
}
