using Orchestrator.Compose.Fields;
using Orchestrator.Model.Templating;

namespace Orchestrator.Compose.Services;

internal static class SecretEnvironmentReader
{
    public static void Read(Field field, ServiceDraft service)
    {
        foreach (var (name, value, at) in KeyValues.Read(field))
        {
            service.Container.SecretEnvironment[name] = value ?? "";
            service.Afterwards(() => Check(at, name, value, service));
        }
    }

    /// <summary>Removes the plain values of the same names. They are for Docker Compose, and may be real passwords.
    /// </summary>
    public static void DropOverridden(ServiceDraft service)
    {
        foreach (var name in service.Container.SecretEnvironment.Keys)
        {
            service.Container.Environment.Remove(name);
            if (service.VariableFields.TryGetValue(name, out var plain))
                plain.Report.Withdraw(plain.Path);
        }
    }

    private static void Check(Field at, string name, string? value, ServiceDraft service)
    {
        if (value is null)
            at.Refuse($"{name} has no value; write one such as '{{{{secret \"NAME\"}}}}'");
        else if (SecretEnvironment.FindError(service.Container, name, value) is { } error)
            at.Refuse(error);
        else if (!SecretEnvironment.MentionsSecret(value))
            at.Remark($"{name} has no {{{{secret \"NAME\"}}}}, so its value is stored without encryption");
    }
}
