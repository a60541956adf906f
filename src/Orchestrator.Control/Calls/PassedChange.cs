using Orchestrator.Model;

namespace Orchestrator.Control.Calls;

/// <summary>The result of a change, with the findings that its author should still read.</summary>
internal sealed record PassedChange(ChangeResult Result, IReadOnlyList<string> Warnings)
{
    /// <exception cref="Grpc.Core.RpcException">The change is refused.</exception>
    public ulong Revision => Result.Refusal is null ? Result.Revision : throw Refusals.Of(Result.Refusal);
}
