using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;

namespace Orchestrator.Compose.Services;

/// <summary>Reads secrets and configs of a service. An entry is a name, or has a target, an owner and a mode.</summary>
internal static class SecretMountReader
{
    private static readonly Keys<SecretMount> s_keys = new("a secret or config of a service")
    {
        { "source", (f, m) => m.Source = f.Text("a name") ?? "" },
        { "target", (f, m) => m.Target = f.Text("a path in the container") ?? "" },
        { "uid", (f, m) => m.Uid = f.Integer(0) ?? 0 },
        { "gid", (f, m) => m.Gid = f.Integer(0) ?? 0 },
        { "mode", (f, m) => m.Mode = ReadMode(f) },
    };

    public static void Read(Field field, ServiceDraft service, SecretKind kind)
    {
        foreach (var item in field.Items($"a list of {SecretRules.Name(kind)}s"))
        {
            var mount = new SecretMount { Kind = kind };
            if (item.IsMapping)
                s_keys.Read(item, mount);
            else
                mount.Source = item.Text("a name") ?? "";
            if (mount.Source.Length == 0)
            {
                if (item.IsMapping)
                    item.Refuse("has no `source`; add `source:` with the name of a secret or config");
                continue;
            }
            mount.Target = Target(mount);
            service.Container.Secrets.Add(mount);
            service.Stack.Afterwards(() => Check(item, mount, service.Stack));
        }
    }

    private static string Target(SecretMount mount)
    {
        var name = mount.Target.Length > 0 ? mount.Target : mount.Source;
        return name.StartsWith('/') ? name : (mount.Kind == SecretKind.Config ? "/" : "/run/secrets/") + name;
    }

    // Reads a file mode. 0 is refused, because 0 in the spec means the default mode.
    private static int ReadMode(Field field)
    {
        const string accepted = "an octal mode such as \"0440\"";
        var mode = FileModeReader.Read(field, accepted);
        if (mode == 0)
            field.Expected(accepted);
        return mode ?? 0;
    }

    private static void Check(Field item, SecretMount mount, StackDraft stack)
    {
        var kind = SecretRules.Name(mount.Kind);
        if (!stack.Spec.Secrets.Any(s => s.Kind == mount.Kind && s.Name == mount.Source))
            item.Refuse($"there is no {kind} \"{mount.Source}\"; add it under `{kind}s:` at the top level of the file");
    }
}
