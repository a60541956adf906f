using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;

namespace Orchestrator.Cli.Containers;

/// <summary>Implements `orc cp`, which copies files between this machine and a container or replica.</summary>
internal static class CopyCommand
{
    public static Command Create(Shell shell, bool withReplicas)
    {
        var source = new Argument<string>("SOURCE")
        {
            Description = "local path, CONTAINER:PATH, or - for a tar on standard input",
        };
        var target = new NewFileArgument("TARGET")
        {
            Description = "local path, CONTAINER:PATH, or - for a tar on standard output",
        };
        var archive = Flag.Switch("--archive", "keep owners", "-a");
        var follow = Flag.Switch("--follow-link", "follow symbolic links in SOURCE", "-L");
        var quiet = Flag.Switch("--quiet", "ignored: the command prints no progress", "-q");
        return shell.On(
            new Command("cp", $"Copy files between this machine and a container{(withReplicas ? " or replica" : "")}")
            { source, target, archive, follow, quiet }, (session, parse, cancellation) =>
            new CopyFlow(session, parse.GetValue(archive), parse.GetValue(follow), withReplicas)
            {
                Project = shell.Project,
            }.RunAsync(parse.GetRequiredValue(source), parse.GetRequiredValue(target), cancellation));
    }
}
