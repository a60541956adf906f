using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>Reads <c>post_start</c> and <c>pre_stop</c>, and the keys that <c>pre_start</c> shares with them.</summary>
internal static class HookReader
{
    private static readonly Keys<Hook> s_keys = KeysOf<Hook>("a hook", hook => hook);

    public static Keys<T> KeysOf<T>(
        string owner, Func<T, Hook> hookOf, IReadOnlyDictionary<string, string>? unsupported = null) =>
        new Keys<T>(owner, unsupported)
        {
            { "command", (f, t) => CommandReader.Read(f, hookOf(t).Command) },
            { "user", (f, t) => hookOf(t).User = f.Text("a user such as \"1000\" or \"root\"") ?? "" },
            { "working_dir", (f, t) => hookOf(t).WorkingDir = ServiceReader.ReadAbsolutePath(f) },
            { "privileged", (f, t) => hookOf(t).Privileged = f.Flag() ?? false },
            { "environment", (f, t) => ReadEnvironment(f, hookOf(t)) },
        };

    public static List<Field> ItemsOf(Field list)
    {
        var items = list.Items("a list of hooks, such as [{command: ./prepare.sh}]").ToList();
        list.RefuseIf(items.Count > Hooks.Most, $"has {items.Count} hooks; the limit is {Hooks.Most}");
        return items;
    }

    public static List<Hook> Read(Field list) => ItemsOf(list).ConvertAll(item =>
    {
        var hook = new Hook();
        s_keys.Read(item, hook);
        item.RefuseIf(hook.Command.Count == 0 && (item.IsMapping || item.IsNull), "has no command; write command:");
        return hook;
    });

    private static void ReadEnvironment(Field field, Hook hook)
    {
        foreach (var (key, value, at) in KeyValues.Read(field))
            if ((value ?? at.TakeVariable(key)) is { } known)
                hook.Environment[key] = known;
    }
}
