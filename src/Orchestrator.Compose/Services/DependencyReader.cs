using Orchestrator.Compose.Fields;
using Orchestrator.Model;

namespace Orchestrator.Compose.Services;

internal static class DependencyReader
{
    private static readonly Keys<Dependency> s_keys = new("a dependency")
    {
        { "condition", (f, d) => d.Condition = ReadCondition(f) },
        { "restart", (f, d) => d.Restart = f.Flag() ?? false },
        { "required", (f, d) => d.Required = f.Flag() ?? true },
    };

    public static void Read(Field field, ServiceDraft service)
    {
        foreach (var item in field.IsList ? field.Items() : field.Entries("a list of services, or a mapping of services to conditions"))
        {
            var dependency = new Dependency { Service = field.IsList ? item.Text("the name of a service") ?? "" : item.Key, Required = true };
            if (!field.IsList)
                s_keys.Read(item, dependency);
            if (dependency.Service.Length > 0)
                Add(item, dependency, service);
        }
    }

    private static void Add(Field item, Dependency dependency, ServiceDraft service)
    {
        if (service.Spec.DependsOn.Any(d => d.Service == dependency.Service))
            item.RefuseKey($"names \"{dependency.Service}\" twice; keep one");
        service.Spec.DependsOn.Add(dependency);
        service.Stack.Afterwards(() =>
        {
            if (dependency.Condition == DependencyCondition.ServiceCompletedSuccessfully)
                MakeStep(item, dependency.Service, service.Stack);
            if (service.Stack.HasService(dependency.Service))
                return;
            if (dependency.Required && service.Stack.Inactive.Contains(dependency.Service))
                item.RefuseKey(
                    $"the service \"{dependency.Service}\" is left out, because none of its profiles is active; "
                    + "activate one with `--profile`, or add `required: false`");
            else if (dependency.Required)
                item.RefuseKey($"there is no service \"{dependency.Service}\" in this file; write one of {string.Join(", ", service.Stack.Spec.Services.Select(s => s.Name))}, or required: false");
            else
                service.Spec.DependsOn.Remove(dependency);
        });
    }

    // A service that is restarted after its success would run again and again, and would never count as complete.
    private static void MakeStep(Field item, string name, StackDraft stack)
    {
        var step = stack.Spec.Services.FirstOrDefault(s => s.Name == name);
        if (step?.Restart.Condition != RestartCondition.Any)
            return;
        var isWritten = stack.WithRestart.Contains(name);
        step.Restart.Condition = isWritten ? RestartCondition.OnFailure : RestartCondition.None;
        item.WarnIf(isWritten, $"waits for the end of {name}, so {name} is restarted only after a failure");
    }

    private static DependencyCondition ReadCondition(Field field) =>
        field.OneOf("service_started", "service_healthy", "service_completed_successfully") switch
        {
            "service_healthy" => DependencyCondition.ServiceHealthy,
            "service_completed_successfully" => DependencyCondition.ServiceCompletedSuccessfully,
            _ => DependencyCondition.ServiceStarted,
        };
}
