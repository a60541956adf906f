using System.Diagnostics;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Containers;

/// <summary>Runs the program `orc-runtime`, which creates containers and executes commands in them.</summary>
internal sealed class RuntimeCommand(EngineOptions options)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    // A checkpoint writes all memory of a container to the disk.
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromHours(2);

    /// <summary>
    /// Starts the keeper (`orc-runtime keeper`), the process that supervises this machine's containers. Returns when it
    /// runs.
    /// </summary>
    /// <exception cref="ContainerException">The keeper could not be started. The message is that of the
    /// runtime.</exception>
    public void StartKeeper()
    {
        var result = TryRunAsync(ProgramOf("keeper", "--cgroup-parent", options.CgroupParent), s_patience)
            .GetAwaiter().GetResult();
        if (result.ExitCode != 0)
            throw new ContainerException(
                "the process `orc-runtime keeper`, which supervises containers, cannot be started: "
                + result.Errors.Trim());
    }

    /// <exception cref="ContainerException">The runtime refused the command. The message is that of the
    /// runtime.</exception>
    public async Task RunAsync(IEnumerable<string> arguments, byte[] input)
    {
        var result = await TryRunAsync(ProgramOf([.. arguments]) with { Input = input }, CommandTimeout);
        if (result.ExitCode != 0)
            throw new ContainerException(result.Errors.Trim());
    }

    /// <param name="arguments">The arguments of the program. They must not contain secrets, because every user of the
    /// machine can read them.</param>
    /// <param name="environment">Additional environment variables. They may contain secrets, because only root can read
    /// them.</param>
    public Process Start(IEnumerable<string> arguments, IEnumerable<KeyValuePair<string, string>> environment)
    {
        var variables = environment.Select(each => KeyValuePair.Create(each.Key, (string?)each.Value));
        try
        {
            return (ProgramOf([.. arguments]) with { Variables = variables }).Start();
        }
        catch (ProgramException e)
        {
            throw Explain(e);
        }
    }

    private async Task<ProgramResult> TryRunAsync(OutsideProgram program, TimeSpan timeout)
    {
        try
        {
            return await program.TryRunAsync(timeout);
        }
        catch (ProgramException e)
        {
            throw Explain(e);
        }
    }

    private ContainerException Explain(ProgramException error) => new ContainerException(
        error.Fault != ProgramFault.NotStarted ? error.Message
            : $"the runtime \"{options.RuntimePath}\" cannot be started: {error.InnerException!.Message}",
        error);

    private OutsideProgram ProgramOf(params string[] arguments) =>
        new OutsideProgram(options.RuntimePath, ["--root", options.RuntimeRoot, .. arguments])
        {
            WorkingDirectory = "/",
        };
}
