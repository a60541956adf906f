namespace Orchestrator.Model.Specs;

/// <summary>The names by which users of Docker Compose know a replica.</summary>
public static class ComposeNames
{
    /// <summary>The label with the name that a user has given to a run.</summary>
    public const string Label = "orc.run.name";

    /// <summary>Returns a name such as "shop-web-1".</summary>
    public static string Of(Replica replica) => replica.Spec?.Container?.Labels.GetValueOrDefault(Label)
        ?? FormattableString.Invariant($"{replica.Stack}-{replica.Service}-{replica.Slot}");

    /// <summary>Returns whether this may be the <c>container_name</c> of the replica, which is an alias.</summary>
    public static bool IsAlias(Replica replica, string name) =>
        replica.Spec?.Networks.Any(network => network.Aliases.Contains(name)) == true;
}
