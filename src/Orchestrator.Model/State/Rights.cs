namespace Orchestrator.Model.State;

/// <summary>The rights that follow from the roles of a caller.</summary>
public sealed class Rights(IReadOnlyList<Grant> grants)
{
    /// <summary>Stands for the whole cluster in the place of a stack's name.</summary>
    public const string Cluster = "";

    public static Rights None { get; } = new([]);

    public static Rights All { get; } = new([new() { Role = UserRole.Owner }]);

    public static Rights OfDeployer(string stack) => new([new Grant { Stack = stack, Role = UserRole.Deployer }]);

    public IReadOnlyList<Grant> Grants => grants;

    public bool OwnsCluster => Has(Right.Own, Cluster);

    /// <summary>A role on a stack also holds for its previews.</summary>
    public bool Has(Right right, string stack) => grants.Any(grant => Gives(grant, right)
        && (grant.Stack == Cluster || grant.Stack == stack || grant.Stack == PreviewNames.ParentOf(stack)));

    public bool HasAnywhere(Right right) => grants.Any(grant => Gives(grant, right));

    /// <summary>Deployers see the values in specs, too, because they write them.</summary>
    public bool SeesValues(string stack) => Has(Right.Deploy, stack) || Has(Right.Secrets, stack);

    /// <summary>True if the caller may read the <see cref="PrivateText"/> in messages about the stack.</summary>
    public bool SeesWords(string stack) => SeesValues(stack) || Has(Right.Logs, stack);

    public bool Includes(Rights other) => other.Grants.All(grant =>
        Enum.GetValues<Right>().All(right => !Gives(grant, right) || Has(right, grant.Stack)));

    /// <summary>Returns text such as "the role deployer" or "the right logs".</summary>
    public static string Describe(Right right) => right switch
    {
        Right.View => "the role viewer",
        Right.Operate => "the role operator",
        Right.Deploy => "the role deployer",
        Right.Own => "the role owner",
        _ => $"the right {right.ToString().ToLowerInvariant()}",
    };

    private static bool Gives(Grant grant, Right right) => grant.Role == UserRole.Owner || right switch
    {
        Right.View => grant.Role is UserRole.Viewer or UserRole.Operator or UserRole.Deployer,
        Right.Operate => grant.Role is UserRole.Operator or UserRole.Deployer,
        Right.Deploy => grant.Role is UserRole.Deployer,
        Right.Secrets => grant.Secrets,
        Right.Logs => grant.Logs,
        Right.Shell => grant.Shell,
        _ => false,
    };
}
