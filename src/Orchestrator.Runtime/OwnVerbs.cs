namespace Orchestrator.Runtime;

/// <summary>The verbs with which the runtime starts itself.</summary>
internal static class OwnVerbs
{
    public const string Init = "init", Keeper = "keeper", Launch = "launch", Sandbox = "sandbox", Guard = "guard";
    public const string Signal = "signal";
}
