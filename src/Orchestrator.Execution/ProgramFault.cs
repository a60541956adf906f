namespace Orchestrator.Execution;

public enum ProgramFault
{
    NotStarted,
    Late,
    TooMuchOutput,
    Failed,
}
