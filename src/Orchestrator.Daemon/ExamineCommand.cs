using System.CommandLine;
using Google.Protobuf;
using Orchestrator.Agent.Doctor;

namespace Orchestrator.Daemon;

/// <summary>
/// The command <c>orcd examine</c>, which collects the facts for <c>orc doctor</c> on a machine outside a cluster. It
/// is part of orcd, because the program orc does not contain the code that examines a machine.
/// </summary>
internal static class ExamineCommand
{
    public static Command Create()
    {
        var daemon = new DaemonOptions();
        var command = new Command("examine", "Writes facts about this machine for 'orc doctor', as protobuf.") { daemon.DataDirectory };
        command.Hidden = true;
        command.SetAction(async (parsed, cancellation) =>
        {
            var facts = await new MachineExamination(Path.GetFullPath(parsed.GetRequiredValue(daemon.DataDirectory)), isInUse: false).GatherAsync(cancellation);
            await using var output = Console.OpenStandardOutput();
            facts.WriteTo(output);
            return ExitCode.Ok;
        });
        return command;
    }
}
