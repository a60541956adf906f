using Orchestrator.Execution;

namespace Orchestrator.Upgrading;

/// <summary>Runs the programs of an upgrade or a setup, such as systemctl, so that none of them asks a question.
/// </summary>
public static class OtherProgram
{
    /// <summary>Runs a program until it ends, and returns its output.</summary>
    /// <exception cref="UpgradeException">The program does not start, fails, or does not end in time.</exception>
    public static Task<string> RunAsync(
        TimeSpan limit, string program, IEnumerable<string> arguments, CancellationToken cancellation = default) =>
        RunAsync(limit, program, arguments, ReadOnlyMemory<byte>.Empty, cancellation);

    public static async Task<string> RunAsync(
        TimeSpan limit, string program, IEnumerable<string> arguments, ReadOnlyMemory<byte> input,
        CancellationToken cancellation)
    {
        var command = new OutsideProgram(program, [.. arguments])
        {
            Input = input,
            Variables = [new("DEBIAN_FRONTEND", "noninteractive"), new("ORCHESTRATOR_UPGRADE", "1")],
        };
        try
        {
            return await command.RunAsync(limit, cancellation);
        }
        catch (ProgramException e)
        {
            throw new UpgradeException(e.Message);
        }
    }
}
