namespace Orchestrator.Simulation.Commands;

/// <summary>A command that the leader carries out in several steps. It takes the steps of the real one, and calls the
/// same decisions.</summary>
internal abstract class VolumeCommand
{
    /// <summary>The description in the trace.</summary>
    public abstract string Text { get; }

    /// <summary>Does the steps. Each returned condition must hold before the next step begins.</summary>
    /// <exception cref="Grpc.Core.RpcException">The command is refused.</exception>
    public abstract IEnumerable<Func<bool>> Run(CommandCall call);
}
