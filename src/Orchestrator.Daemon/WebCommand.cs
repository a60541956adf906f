using System.CommandLine;
using Orchestrator.Control.Web;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Web;
using Orchestrator.Web.HttpApi;

namespace Orchestrator.Daemon;

/// <summary>The command <c>orcd web</c>, which serves the HTTP API. Only a server starts it, without privileges. It
/// reads its settings from the standard input, and ends when that closes.</summary>
internal static class WebCommand
{
    public static Command Create()
    {
        var command = new Command("web", "Serves the HTTP API; the server starts it.") { Hidden = true };
        command.SetAction((_, stop) => RunAsync(stop));
        return command;
    }

    public static Command Describe()
    {
        var command = new Command("openapi", "Prints the OpenAPI file of the HTTP API.");
        command.SetAction(_ => Console.WriteLine(OpenApiFile.Write(WebMethods.All)));
        return command;
    }

    private static async Task<int> RunAsync(CancellationToken stop)
    {
        using var memory = IdleMemory.Watch();
        var input = Console.OpenStandardInput();
        var serving = WebFront.RunAsync(WebSettings.Parser.ParseDelimitedFrom(input), Console.WriteLine, stop);
        await Task.WhenAny(serving, Task.Factory.StartNew(input.ReadByte, TaskCreationOptions.LongRunning));
        if (serving.Exception?.InnerException is not { } failure)
            return ExitCode.Ok;
        Console.WriteLine(failure.Message);
        return ExitCode.Failed;
    }
}
