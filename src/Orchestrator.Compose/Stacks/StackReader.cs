using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Services;
using Orchestrator.Compose.Traefik;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Stacks;

internal static class StackReader
{
    private static readonly Keys<StackDraft> s_keys = new("a compose file", UnsupportedKeys.Stack)
    {
        { "name", (f, _) => f.Text() },
        { "version", (f, _) => f.Remark("is obsolete and has no effect; leave it out") },
        { "services", ReadServices },
        // Only a section that is no mapping is left here by JobSection.
        { "jobs", (f, _) => f.Expected("a mapping of jobs") },
        { "volumes", ReadVolumes },
        { "networks", ReadNetworks },
        { "secrets", (f, s) => SecretReader.Read(f, s, SecretKind.Secret) },
        { "configs", (f, s) => SecretReader.Read(f, s, SecretKind.Config) },
        { "x-orc-traefik", ReadTraefikMode },
        { "x-orc-defaults", ReadDefaults },
        { "x-orc-preview", PreviewReader.Read },
        { "x-orc-keep", (f, s) => s.KeepsStored = f.Flag() ?? false },
    };

    public static IEnumerable<string> Keys => s_keys;

    public static void Read(Field root, StackDraft draft)
    {
        s_keys.Read(root, draft);
        if (root.Entries().All(e => e.Key != "services" || e.IsNull))
            root.Refuse("has no services; add the key `services:` with at least one service");
        TraefikReader.Read(draft);
        draft.RunChecks();
        if (draft.Spec.Services.Any(s => s.Networks.Any(n => n.Network == NetworkReader.Default)) && draft.Spec.Networks.All(n => n.Name != NetworkReader.Default))
            draft.Spec.Networks.Add(new NetworkSpec { Name = NetworkReader.Default });
        foreach (var attachment in draft.Spec.Services.SelectMany(s => s.Networks))
            attachment.NetworkId = draft.Spec.Networks.FirstOrDefault(n => n.Name == attachment.Network)?.Id ?? "";
        DependencyCycles.Check(root, draft.Spec);
    }

    /// <summary>
    /// Returns whether an entry under <c>services</c>, <c>networks</c> or <c>volumes</c> is only a note of the author.
    /// The name of a note begins with x-, and its value is text or a list. As in Docker, a mapping with such a name is
    /// a real service or volume.
    /// </summary>
    public static bool IsNote(Field field) =>
        field.Key.StartsWith("x-", StringComparison.Ordinal) && !field.IsMapping && !field.IsNull;

    private static void ReadDefaults(Field field, StackDraft draft)
    {
        if (field.Written(DefaultKeys.Recommended) is not { } name)
            return;
        if (DefaultKeys.FindSetError(name) is { } error)
            field.Refuse(error);
        else
            draft.Spec.Defaults = name;
    }

    private static void ReadTraefikMode(Field field, StackDraft draft)
    {
        var mode = field.OneOf([.. RouteFacts.LabelModes]) ?? "";
        (draft.TraefikMode, draft.HasOwnTraefikMode) = (() => mode, true);
    }

    private static void ReadServices(Field services, StackDraft draft)
    {
        foreach (var field in Named(services, "a service", isService: true))
        {
            field.WarnIf(
                field.Key.StartsWith("x-", StringComparison.Ordinal),
                "is taken for a service, as in Docker Compose, because it is under `services:`; if it only holds "
                + "values to reuse, move it to the top level of the file");
            draft.Spec.Services.Add(ServiceReader.Read(field, draft));
        }
    }

    private static void ReadNetworks(Field networks, StackDraft draft)
    {
        foreach (var field in Named(networks, "a network"))
            draft.Spec.Networks.Add(NetworkReader.Read(field, draft));
    }

    private static void ReadVolumes(Field volumes, StackDraft draft)
    {
        foreach (var field in Named(volumes, "a volume"))
            draft.Spec.Volumes.Add(VolumeReader.Read(field, draft));
    }

    private static IEnumerable<Field> Named(Field mapping, string owner, bool isService = false)
    {
        foreach (var field in mapping.Entries())
        {
            if (IsNote(field))
                continue;
            // Also return an object with an invalid name. Otherwise each reference to this object would cause one more
            // error.
            if ((isService ? Names.ServiceError(field.Key) : Names.ResourceError(field.Key)) is { } error)
                field.RefuseKey($"\"{field.Key}\" cannot be the name of {owner}; {error}");
            yield return field;
        }
    }
}
