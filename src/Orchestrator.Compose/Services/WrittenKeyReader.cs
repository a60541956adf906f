using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using static Orchestrator.Model.Specs.DefaultKeys;

namespace Orchestrator.Compose.Services;

/// <summary>Finds the keys that a file has with values such as stop-first and pause. They leave no trace in a spec,
/// but must win over the defaults.</summary>
internal static class WrittenKeyReader
{
    public static WrittenKeys Read(StackDraft stack) =>
        new WrittenKeys { Keys = { stack.Services.SelectMany(each => Read(each.Draft.Spec, each.Field)) } };

    private static IEnumerable<string> Read(ServiceSpec spec, Field service)
    {
        if (spec.Update?.Order == RolloutOrder.StopFirst && Has(service, "deploy", Update, Order))
            yield return NameOf(spec.Name, Update, Order);
        if (spec.Update?.FailureAction == FailureAction.Pause && Has(service, "deploy", Update, FailureKey))
            yield return NameOf(spec.Name, Update, FailureKey);
        if (spec.Rollback?.Order == RolloutOrder.StopFirst && Has(service, "deploy", Rollback, Order))
            yield return NameOf(spec.Name, Rollback, Order);
        if (spec.DrainMs == 0 && Has(service, Drain))
            yield return NameOf(spec.Name, Drain);
        if (Has(service, RestartKey) || Has(service, "deploy", "restart_policy"))
            yield return NameOf(spec.Name, RestartKey);
    }

    private static bool Has(Field field, params string[] path) => path.Length == 0 ? !field.IsNull
        : field.IsMapping && field.Entries().Any(entry => entry.Key == path[0] && Has(entry, path[1..]));
}
