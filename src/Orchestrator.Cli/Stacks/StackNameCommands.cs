using System.CommandLine;
using Google.Protobuf.Collections;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Cli.Stacks;

/// <summary>Implements <c>orc stack end</c>, and tells what a removal or a rename leaves under a name.</summary>
internal static class StackNameCommands
{
    public static Command End(Shell shell)
    {
        var stack = new Argument<string>("STACK") { Description = "name of a removed stack" };
        var dryRun = Flag.Switch("--dry-run", "only list what has this name");
        var yes = Flag.Switch("--yes", "ask nothing", "-y");
        var command = new Command("end", "Withdraw the roles and remove the volumes that a removed stack has left")
        {
            stack, dryRun, yes,
        };
        return shell.On(command, async (session, parse, stop) =>
        {
            var name = parse.GetRequiredValue(stack);
            var left = await ListAsync(session, name, stop);
            if (parse.GetValue(dryRun))
                return session.Say(left, List($"the name {name} has:", left.Items) + "  logs and audit records");
            if (session.Streams is { CanAsk: true, IsInCi: false } && !parse.GetValue(yes) && left.Items.Count > 0)
                await ConsentOptions.ConfirmAsync(session, List("this ends:", left.Items) + "Go on?", stop);
            var ended = await session.Api.EndStackNameAsync(new EndStackName { Stack = name }, cancellationToken: stop);
            return session.Say(ended, DescribeEnd(name, ended.Items));
        });
    }

    /// <summary>The list only adds to the output of another command, which reports a missing right itself.</summary>
    public static async Task<Belongings> TryListAsync(Session session, string stack, CancellationToken stop)
    {
        try
        {
            return await ListAsync(session, stack, stop);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return new Belongings();
        }
    }

    /// <summary>Scripts read the standard output of a removal, so these lines go to the other one.</summary>
    public static void ShowRemoval(Session session, string stack, Belongings before)
    {
        var previews = before.Items.Where(each => each.Kind == BelongingKind.Preview).ToList();
        if (previews.Count > 0)
            session.Error.Write(List("these go with it:", previews));
        if (before.Items.Where(BelongingText.Stays).ToList() is [_, ..] staying && !PreviewNames.IsPreview(stack))
            session.Error.Write(List($"these stay under its name until `orc stack end {stack}`:", staying));
    }

    public static async Task WarnOfRolesAsync(Session session, string stack, string to, CancellationToken stop)
    {
        var roles = (await TryListAsync(session, stack, stop)).Items.Where(BelongingText.IsRole);
        session.Warn(BelongingText.Describe(roles).Select(kind => $"{to} does not get the {kind}"));
    }

    private static async Task<Belongings> ListAsync(Session session, string stack, CancellationToken stop) =>
        await session.Api.ListBelongingsAsync(new ListBelongingsRequest { Stack = stack }, cancellationToken: stop);

    private static string DescribeEnd(string name, RepeatedField<Belonging> ended)
    {
        var volumes = ended.Where(each => each.Kind == BelongingKind.Volume)
            .ToLookup(each => DataPaths.IsPath(each.Name));
        return List($"the name {name} has ended{(ended.Count > 0 ? ", with:" : "")}", ended)
            + (volumes[false].Any() ? "its volumes are in the trash, which `orc volume replaced` lists\n" : "")
            + (volumes[true].Any() ? "the files of its bind mounts stay on the nodes\n" : "")
            + "only the cluster's owner sees its older logs, audit records and backups";
    }

    private static string List(string head, IEnumerable<Belonging> all) =>
        $"{head}\n" + string.Concat(BelongingText.Describe(all).Select(line => $"  {Text.OneLine(line)}\n"));
}
