namespace Orchestrator.Cli.Migrating.Comparing;

/// <summary>A setting in which a replica would differ from its container. A value is null if it is the default.
/// </summary>
internal sealed record Difference(string Service, string Field, string? InDocker, string? Planned)
{
    public const string Restart = "RestartPolicy";

    /// <summary>A service without a policy is restarted, which is what a server in a cluster needs.</summary>
    public bool IsIntended => this is { Field: Restart, InDocker: "no", Planned: "always" };

    /// <summary>The text has no values, because these may be passwords.</summary>
    public override string ToString() => $"service {Service}: " + this switch
    {
        { IsIntended: true } => $"its {Restart} is \"no\", but the cluster starts it again when it ends",
        { Planned: null } => $"{Field} is not carried over",
        { InDocker: null } => $"{Field} is added",
        _ => $"{Field} gets another value",
    };
}
