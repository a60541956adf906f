using Google.Protobuf.Collections;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Validation;

/// <summary>Finds templates that no agent could fill in. Only new requests are checked. Earlier releases had no
/// templates, so the specs that they stored may contain text that looks like an invalid one.</summary>
public static class TemplateCheck
{
    public static IEnumerable<string> Errors(IEnumerable<ServiceSpec> services) =>
        from service in services
        where service.Container is not null
        from error in Errors(service)
        select $"service {service.Name}: {error}";

    private static IEnumerable<string> Errors(ServiceSpec service) => !SpecTemplates.Fits(service)
        ? [$"its placeholders insert more than {Amount.Bytes(TemplateValues.MaxBytes)}; use fewer, or shorter labels"]
        : from text in Texts(service.Container)
          let error = SpecTemplates.ErrorOf(text.Value)
          where error is not null
          select $"{text.Field}: {error}";

    // Returns the texts that may contain templates, with the names of their fields for error messages. Variables
    // are left out, because they may have templates for the program itself.
    private static IEnumerable<(string Field, string Value)> Texts(ContainerSpec container) =>
        [("hostname", container.Hostname), .. container.Mounts.SelectMany(Texts)];

    private static IEnumerable<(string Field, string Value)> Texts(MountSpec mount) =>
    [
        ("mount source", mount.Source), ("mount target", mount.Target), ("volume name", mount.VolumeId),
        .. Sorted(mount.DriverOptions).Select(o => ($"volume option {o.Key}", o.Value)),
    ];

    private static IEnumerable<KeyValuePair<string, string>> Sorted(MapField<string, string> texts) =>
        texts.OrderBy(t => t.Key, StringComparer.Ordinal);
}
