using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Jobs;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>Reads x-orc-update.</summary>
internal static class UpdateReader
{
    private static readonly Keys<AutoUpdate> s_keys = new("x-orc-update")
    {
        { "min_age", (f, u) => u.MinAgeMs = ReadTime(f, 0, UpdateSpecs.AgeMsMax, "0s to 365d") },
        { "every", (f, u) => u.EveryMs = ReadTime(f, UpdateSpecs.EveryMsMin, UpdateSpecs.EveryMsMax, "1m to 7d") },
        { "window", ReadWindow },
        { "rehearse", (f, u) => u.Rehearse = f.Flag() ?? false },
        { "time_zone", (f, u) => u.TimeZone = f.Text("a time zone such as Europe/Berlin") ?? "" },
    };

    public static void Read(Field field, ServiceDraft service)
    {
        if (!field.IsMapping && field.Flag() != true)
            return;
        var policy = service.Spec.AutoUpdate = new AutoUpdate();
        if (field.IsMapping)
            s_keys.Read(field, policy);
        field.RefuseIf(
            policy.TimeZone.Length > 0 && field.Find("window") is null,
            "has a `time_zone`, but no `window`; add one, such as `window: \"* 2-4 * * *\"`");
        service.Stack.Afterwards(() => Check(field, service));
    }

    private static void Check(Field field, ServiceDraft service)
    {
        field.RefuseIf(
            service.Stack.Builds.Exists(build => build.Service == service.Spec.Name) || service.PullPolicy == "never",
            "follows a tag in a registry, so it cannot be used with `build` or `pull_policy: never`; leave one of them "
            + "out");
        field.WarnIf(service.Container.Image.Contains('@'), "has no effect while `image` names a digest");
    }

    private static long ReadTime(Field field, long leastMs, long mostMs, string accepted)
    {
        var ms = ValueReaders.Duration(field) ?? leastMs;
        if (ms < leastMs || ms > mostMs)
            field.Expected(accepted);
        return Math.Clamp(ms, leastMs, mostMs);
    }

    private static void ReadWindow(Field field, AutoUpdate policy)
    {
        if (field.Text("the minutes in which updates may begin, such as \"* 2-4 * * sun\"") is not { } window)
            return;
        if (UpdateWindow.FindError(window) is { } error)
            field.Refuse(error);
        else
            policy.Window = window;
    }
}
