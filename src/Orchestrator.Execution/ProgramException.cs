namespace Orchestrator.Execution;

/// <summary>A program has given no result. The message names it, but none of its arguments.</summary>
public sealed class ProgramException(ProgramFault fault, string message, Exception? inner = null)
    : IOException(message, inner)
{
    public ProgramFault Fault => fault;
}
