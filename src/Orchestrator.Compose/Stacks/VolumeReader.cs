using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Services;
using Orchestrator.Model;
using Orchestrator.Model.Templating;

namespace Orchestrator.Compose.Stacks;

/// <summary>Reads the volumes at the top level of a compose file.</summary>
internal static class VolumeReader
{
    private static readonly Keys<VolumeSpec> s_keys = new("a volume")
    {
        { "name", (f, v) => v.Id = TemplateReader.Check(f, f.Text("the volume's name in the whole cluster") ?? "") },
        { "external", ReadExternal },
        { "driver", (f, _) => f.OneOf("local") },
        { "driver_opts", DriverOptionsReader.Read },
        { "labels", (f, v) => KeyValues.ReadLabels(f, v.Labels) },
        { "x-orc-backup", (f, v) => v.NoBackup = f.Flag() == false },
        { "x-orc-ephemeral", (f, v) => v.Ephemeral = f.Flag() ?? false },
        { "x-orc-shared", (f, v) => v.Shared = f.Flag() ?? false },
        { "x-orc-standby", StandbyReader.Read },
    };

    public static IEnumerable<string> Keys => s_keys;

    public static VolumeSpec Read(Field field, StackDraft draft)
    {
        var volume = new VolumeSpec { Name = field.Key };
        s_keys.Read(field, volume);
        if (volume is { Shared: true, DriverOptions.Count: > 0 })
            field.Entries().First(e => e.Key == "x-orc-shared").RefuseKey(
                "cannot be used with driver_opts; all nodes reach a file server without it, and for a block device "
                + "that they share, write it into the service's mount");
        if (volume.ExternalName.Length > 0)
            FinishExternal(field, volume);
        // `docker compose config` also writes the name of a volume that has the default name, STACK_VOLUME. Ignore this
        // name, as if the key `name` were missing.
        else if (volume.Id == $"{draft.Spec.Name}_{volume.Name}")
            volume.Id = "";
        else if (volume.Id.Length > 0 && !IsName(SpecTemplates.Sample(volume.Id) ?? "a"))
            field.Entries().First(e => e.Key == "name")
                .Expected("a name of 1 to 63 letters, digits, _, . and -, beginning with a letter or digit");
        return volume;
    }

    private static bool IsName(string name) =>
        name.Length > 0 && char.IsAsciiLetterOrDigit(name[0]) && Names.ResourceError(name) is null;

    private static void ReadExternal(Field field, VolumeSpec volume)
    {
        var name = field.IsMapping ? ExternalName.Read(field) : "";
        if (field.IsMapping || field.Flag() == true)
            volume.ExternalName = name.Length > 0 ? name : volume.Name;
    }

    private static void FinishExternal(Field field, VolumeSpec volume)
    {
        (volume.ExternalName, volume.Id) = (volume.Id.Length > 0 ? volume.Id : volume.ExternalName, "");
        foreach (var other in field.Entries().Where(e => !e.IsNull && e.Key is "driver" or "driver_opts" or "labels"))
            other.RefuseKey(
                "this key cannot be set for an external volume, which exists outside of this stack; keep only "
                + "`external` and `name`");
    }
}
