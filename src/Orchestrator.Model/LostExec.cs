namespace Orchestrator.Model;

/// <summary>Says what becomes of the command of <c>orc exec</c> when its connection breaks.</summary>
public static class LostExec
{
    public const string Message = "the connection to the container was lost. Its agent kills the command within 90 s, "
        + "so the command may do only a part of its work; `orc run --cluster` needs no connection";
}
