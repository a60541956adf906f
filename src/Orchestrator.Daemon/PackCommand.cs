using System.CommandLine;
using Orchestrator.Engine.Building.Layers;

namespace Orchestrator.Daemon;

/// <summary>
/// The command <c>orcd pack</c>, which compresses a layer of a build. The agent starts it as a process with low
/// priority, so that the work does not slow down the agent and its containers.
/// </summary>
internal static class PackCommand
{
    public static Command Create()
    {
        var (group, directory, path) = (
            new Argument<string>("CGROUP"), new Argument<string>("DIRECTORY"), new Argument<string>("FILE"));
        var command = new Command(PackingProcess.Command, "Compresses a layer of a build; the agent starts it.")
        {
            group, directory, path,
        };
        command.Hidden = true;
        command.SetAction(async (parsed, _) =>
        {
            try
            {
                await PackingProcess.RunAsync(
                    parsed.GetRequiredValue(group), parsed.GetRequiredValue(directory), parsed.GetRequiredValue(path),
                    Console.Out);
                return ExitCode.Ok;
            }
            catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException)
            {
                await Console.Error.WriteLineAsync(e.Message);
                return ExitCode.Failed;
            }
        });
        return command;
    }
}
