using Orchestrator.Compose.Services;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using static Orchestrator.Compose.Exporting.Nodes;

namespace Orchestrator.Compose.Exporting;

/// <summary>Writes the top level of a compose file.</summary>
internal static class StackWriter
{
    private const string Head = """
        # With x-orc-keep, an apply keeps what the cluster has stored: the digests of unchanged images,
        # the files of the project, and the contents of secrets and configs.

        """;

    public static string Write(ShortStack stack)
    {
        var spec = stack.Spec;
        return Head + YamlWriter.Write(new Section
        {
            { "name", spec.Name },
            { StoredParts.Key, true },
            { "x-orc-traefik", If(spec.Services.Any(HasIdleLabels), "ignore") },
            { "x-orc-preview", spec.Preview is { } preview ? Preview(preview) : null },
            {
                "services",
                Map(spec.Services, s => s.Name, s => ServiceWriter.Write(s, stack).Node) ?? new Section().Node
            },
            { "networks", Map(spec.Networks.Where(n => !IsImplied(spec, n)), n => n.Name, Network) },
            { "volumes", Map(spec.Volumes, v => v.Name, Volume) },
            { "configs", Map(spec.Secrets.Where(s => s.Kind == SecretKind.Config), s => s.Name, Secret) },
            { "secrets", Map(spec.Secrets.Where(s => s.Kind != SecretKind.Config), s => s.Name, Secret) },
        }.Node);
    }

    /// <summary>Returns comments, because as keys the defaults would count as written in the next apply.</summary>
    public static string DescribeDefaults(StackSpec stack)
    {
        var lines = stack.Services.Where(service => service.HasDefaults()).SelectMany(
            service => RecommendedDefaults.Describe(service).Select(line => $"  {line}").Prepend($"{service.Name}:"));
        return !lines.Any() ? "" : "# These values are defaults. A key that you write wins.\n"
            + string.Concat(lines.Select(line => $"#   {line}\n"));
    }

    // The cluster's default could otherwise make routes that the service does not have.
    private static bool HasIdleLabels(ServiceSpec service) => service.Http.Count == 0
        && service.Labels.Keys.Concat(service.Container.Labels.Keys)
            .Any(key => key.StartsWith("traefik.", StringComparison.OrdinalIgnoreCase));

    private static bool IsImplied(StackSpec stack, NetworkSpec network) =>
        network.Equals(new NetworkSpec { Name = NetworkReader.Default })
        && stack.Services.Any(service => service.Networks.Any(joined => joined.Network == network.Name));

    private static YamlMapping Preview(PreviewSettings settings) => new Section
    {
        { "domain", settings.Domain }, { "tls", settings.Tls }, { "lives", Time(settings.LivesMs) },
        { "without", Several(settings.Without) }, { "clean", settings.Clean }, { "check", settings.Check },
        { "outside", !settings.HasOutside ? null : settings.Outside ? Nodes.True : Nodes.False },
    }.Node;

    private static YamlMapping Network(NetworkSpec network)
    {
        var subnets = new[] { network.Subnet, network.Ipv6Subnet }.Where(subnet => subnet.Length > 0);
        return new Section
        {
            { "external", network.External },
            { "name", If(!network.External || network.Id != network.Name, network.Id) },
            { "internal", network.Internal },
            { "attachable", network.Attachable },
            { "enable_ipv6", network.Ipv6 },
            { "driver_opts", new Section { { "encrypted", If(network.Encrypted, "true") } } },
            { "ipam", new Section { { "config", List(subnets.Select(s => new Section { { "subnet", s } }.Node)) } } },
            { "labels", Map(network.Labels) },
        }.Node;
    }

    private static YamlMapping Volume(VolumeSpec volume) => new Section
    {
        { "external", volume.ExternalName.Length > 0 },
        { "name", If(volume.ExternalName != volume.Name, volume.ExternalName) + volume.Id },
        { "driver_opts", Map(volume.DriverOptions) },
        { "labels", Map(volume.Labels) },
        { "x-orc-backup", volume.NoBackup ? False : null },
        { "x-orc-ephemeral", volume.Ephemeral },
        { "x-orc-shared", volume.Shared },
        { "x-orc-standby", volume.Standby is { } standby ? Standby(standby) : null },
    }.Node;

    private static YamlNode Standby(StandbyPolicy standby) => new Section
    {
        { "max_loss", Time(standby.MaxLossMs) }, { "every", Time(standby.EveryMs) }, { "keep", Time(standby.KeepMs) },
    }.OrTrue;

    private static YamlMapping Secret(SecretSpec secret) => new Section
    {
        { "external", secret.ExternalName.Length > 0 },
        { "name", If(secret.ExternalName != secret.Name, secret.ExternalName) },
        { StoredParts.Key, !secret.Generate && (secret.ExternalName.Length == 0 || secret.Version.Length > 0) },
        { LastingSecrets.Key, secret.Generate },
        { "template_driver", If(secret.Template, "golang") },
        { "labels", Map(secret.Labels) },
    }.Node;
}
