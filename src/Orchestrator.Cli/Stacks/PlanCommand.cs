using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Cli.Waiting;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

internal static class PlanCommand
{
    public static Command Create(Shell shell)
    {
        var compose = new ComposeOptions { AsksCluster = true };
        var command = new Command("plan", "Show the changes that `orc apply` would make");
        compose.AddTo(command);
        var services = new ServiceChoice();
        services.AddTo(command);
        var previews = new PreviewFlags();
        previews.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var preview = previews.Read(parse);
            var files = PreviewFlags.Convert(
                session, compose.Read(session, parse, preview, services.Named(parse)), preview, builds: null);
            return await ShowAsync(session, files, services.ReadScope(parse, files), preview, cancellation);
        });
    }

    public static async Task<int> ShowAsync(
        Session session, ComposeResult files, ApplyScope? scope, PreviewOptions? preview, CancellationToken stop)
    {
        var spec = files.Spec!;
        var request = new PlanStackRequest
        {
            Files = new OfferedProject(files).Offer, Scope = scope,
            Spec = spec, FromRegistry = { files.FromRegistry }, Unbuilt = { files.Builds.Select(b => b.Service) },
            KeepsStored = files.KeepsStored, Preview = preview, Project = files.Facts,
        };
        var plan = await session.Api.PlanStackAsync(request, cancellationToken: stop);
        plan.Files = null;
        session.Warn(plan.Warnings);
        session.Out.Write(session.Json ? JsonOutput.Text(JsonOutput.Of(plan)) : Describe(spec.Name, plan.Actions));
        if (!session.Json && plan.Preview is { Addresses.Count: > 0 } or { Rewrites.Count: > 0 })
            session.Out.Write($"preview {spec.Name}:\n{PreviewText.DescribeHosts(plan.Preview)}");
        return ExitCode.Done;
    }

    /// <summary>Describes what an apply would change. The text has a line for each service, network or other object
    /// that changes, and one for each changed field.</summary>
    public static string Describe(string stack, IEnumerable<PlannedAction> actions)
    {
        var changes = actions.Where(a => a.Verb != PlannedVerb.Unchanged).ToList();
        if (changes.Count == 0)
            return $"stack {stack}: nothing changes\n";
        return $"stack {stack}:\n" + string.Concat(changes.Select(Describe));
    }

    private static string Describe(PlannedAction action)
    {
        var (sign, verb) = action.Verb switch
        {
            PlannedVerb.Create when action is { Kind: "volume", Fields.Count: > 0 } => ("=", "keep the data of"),
            PlannedVerb.Create => ("+", "create"),
            PlannedVerb.Update => ("~", "update"),
            PlannedVerb.Replace => ("!", "replace the replicas of"),
            PlannedVerb.Remove => ("-", "remove"),
            _ => (" ", "leave"),
        };
        var fields = action.Fields.Concat(action.Placement).Select(field => Text.ShortenDigests(Text.OneLine(field)));
        return $"  {sign} {verb} {action.Kind} {Text.OneLine(action.Name)}\n"
            + string.Concat(fields.Select(field => $"      {field}\n"));
    }
}
