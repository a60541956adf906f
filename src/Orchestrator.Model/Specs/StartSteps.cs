namespace Orchestrator.Model.Specs;

/// <summary>The services that run the steps of <c>pre_start</c> for another one.</summary>
public static class StartSteps
{
    private const string Infix = "-pre-start-";

    public static string NameOf(string service, int number) => FormattableString.Invariant($"{service}{Infix}{number}");

    public static IEnumerable<string> Of(ServiceSpec spec) => spec.DependsOn
        .Where(dependency => dependency.Condition == DependencyCondition.ServiceCompletedSuccessfully)
        .Select(dependency => dependency.Service)
        .Where(name => name.StartsWith(spec.Name + Infix, StringComparison.Ordinal));
}
