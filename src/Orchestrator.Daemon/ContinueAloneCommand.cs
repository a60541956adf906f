using System.CommandLine;
using Microsoft.Extensions.Logging;
using Orchestrator.Control;
using Orchestrator.Control.Membership;

namespace Orchestrator.Daemon;

/// <summary>
/// The command <c>orcd continue-alone</c>, which lets a server continue a cluster whose other servers are lost. It is
/// no flag of <c>orcd server</c>, because a flag could stay in the settings of the systemd unit. Then each start would
/// give up the other servers again.
/// </summary>
internal static class ContinueAloneCommand
{
    public static Command Create()
    {
        var directory = new DaemonOptions().DataDirectory;
        var yes = new Option<bool>("--yes", "-y")
        {
            Description = "do it; without this flag, the command only shows the consequences",
        };
        var command = new Command(
            "continue-alone",
            "Lets this server continue a cluster whose other servers are lost for good. Stop the server first.")
        {
            directory, yes,
        };
        command.SetAction((parsed, _) => DaemonProcess.RunAsync(
            LogLevel.Warning,
            (_, stop) => RunAsync(Path.GetFullPath(parsed.GetRequiredValue(directory)), parsed.GetValue(yes), stop),
            e => e is ServerStartException or IOException));
        return command;
    }

    private static async Task RunAsync(string directory, bool isConfirmed, CancellationToken cancellation)
    {
        foreach (var line in await SurvivingServer.ContinueAsync(directory, isConfirmed, cancellation))
            Console.WriteLine(line);
        Console.WriteLine(isConfirmed
            ? "Now start the server, for example with `systemctl start orcd-server`."
            : "Nothing was changed yet. If the other servers are lost for good, add --yes.");
    }
}
