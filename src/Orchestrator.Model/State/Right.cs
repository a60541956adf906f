namespace Orchestrator.Model.State;

/// <summary>The things that a caller may do to a stack or to the cluster.</summary>
public enum Right
{
    View,
    Operate,
    Deploy,
    Own,
    Secrets,
    Logs,
    Shell,
}
