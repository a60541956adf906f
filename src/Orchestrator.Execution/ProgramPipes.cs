namespace Orchestrator.Execution;

/// <summary>The streams of a program that are pipes to this process. It inherits the others.</summary>
[Flags]
public enum ProgramPipes
{
    None = 0,
    Input = 1,
    Output = 2,
    Errors = 4,
    All = Input | Output | Errors,
}
