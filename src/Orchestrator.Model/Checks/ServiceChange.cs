namespace Orchestrator.Model.Checks;

/// <summary>A service that a change creates or edits.</summary>
/// <param name="Before">Null if the service is new.</param>
internal sealed record ServiceChange(Service? Before, ServiceSpec After)
{
    /// <summary>Returns whether two services run the same program, perhaps in different versions.</summary>
    public static bool HaveOneProgram(ServiceSpec one, ServiceSpec other) => RepositoryOf(one) == RepositoryOf(other);

    private static string RepositoryOf(ServiceSpec spec) =>
        spec.Container.Image.Split('@')[0].Split('/')[^1].Split(':')[0];
}
