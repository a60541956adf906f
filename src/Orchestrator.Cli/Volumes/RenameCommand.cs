using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Volumes;

/// <summary>Implements <c>orc volume rename</c>.</summary>
internal static class RenameCommand
{
    public static Command Create(Shell shell)
    {
        var volume = VolumeTransferCommands.Volume();
        var to = new Argument<string>("NAME") { Description = "the new name, such as shop_files, or a path" };
        var stops = Flag.Switch("--stop", "stop the replicas that use it; needed if one of the names is a path");
        var command = new Command("rename", "Give a volume the name that the next apply uses") { volume, to, stops };
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new RenameVolumeRequest
            {
                Name = parse.GetRequiredValue(volume), To = parse.GetRequiredValue(to), Stop = parse.GetValue(stops),
            };
            using var call = session.Api.RenameVolume(request, cancellationToken: stop);
            await new TransferView(session, request.Name).ShowAsync(call.ResponseStream, stop);
            return ExitCode.Done;
        });
    }
}
