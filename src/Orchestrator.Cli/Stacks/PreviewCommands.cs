using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Previews;

namespace Orchestrator.Cli.Stacks;

internal static class PreviewCommands
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(300), s_patience = TimeSpan.FromMinutes(5);

    public static Command Create(Shell shell) =>
        new Command("preview", "List and remove the previews of stacks (beta)")
        {
            List(shell), Password(shell), Remove(shell),
        };

    private static Option<string?> Parent() =>
        Flag.Text("--name", "STACK", "the parent, if several stacks have a preview with this name", "-n");

    private static Command List(Shell shell)
    {
        var parent = new Argument<string?>("STACK")
        {
            Description = "only the previews of this stack", Arity = ArgumentArity.ZeroOrOne,
        };
        return shell.OnList(new Command("ls", "List previews") { parent }, async (session, parse, stop) =>
        {
            var previews = await ListAsync(session, parse.GetValue(parent), stop);
            var table = new Table("STACK", "NAME", "STATE", "ENDS", "ADDRESS");
            foreach (var preview in previews)
                table.Add(
                    preview.Stack, preview.Name,
                    preview.Awaited.Count == 0 ? preview.State
                        : $"{preview.State}, waits for {string.Join(", ", preview.Awaited)}",
                    Times.Of(preview.EndsMs), string.Join(' ', preview.Addresses));
            session.Warn([.. previews.Where(preview => preview.StopReason.Length > 0)
                .Select(preview => $"{preview.Stack} is stopped: {preview.StopReason}")]);
            return session.Show(() => JsonOutput.List(previews, JsonOutput.Of), () => table);
        });
    }

    private static Command Password(Shell shell)
    {
        var (name, parent) = (new Argument<string>("NAME") { Description = "the preview or its stack" }, Parent());
        var command = new Command("password", "Print USER:PASSWORD for the routes of a preview") { name, parent };
        return shell.On(command, async (session, parse, stop) =>
        {
            var all = await ListAsync(session, parse.GetValue(parent), stop);
            var preview = Find(all, parse.GetRequiredValue(name)) ?? throw Missing(parse.GetRequiredValue(name));
            var login = await session.Api.GetPreviewLoginAsync(
                new GetPreviewLoginRequest { Stack = preview.Stack }, cancellationToken: stop);
            return session.Say(login, $"{login.User}:{login.Password}");
        });
    }

    private static Command Remove(Shell shell)
    {
        var names = new Argument<string[]>("NAME")
        {
            Description = "the previews or their stacks", Arity = ArgumentArity.OneOrMore,
        };
        var (parent, detach) = (Parent(), Flag.Switch("--detach", "do not wait for the nodes", "-d"));
        var force = Flag.Switch("--force", "a preview that does not exist is no error", "-f");
        var command = new Command("rm", "Remove previews with their volumes and images")
        {
            names, parent, detach, force,
        };
        async Task<List<PreviewStatus>> FindAllAsync(Session session, ParseResult parse, CancellationToken stop)
        {
            var all = await ListAsync(session, parse.GetValue(parent), stop);
            var missing = parse.GetRequiredValue(names).Where(name => Find(all, name) is null).ToList();
            if (parse.GetValue(force) && missing.Count > 0)
                await CheckParentsAsync(
                    session, missing.Select(name => parse.GetValue(parent) ?? PreviewNames.ParentOf(name)), stop);
            return parse.GetRequiredValue(names)
                .Select(name => Find(all, name) ?? (parse.GetValue(force) ? null : throw Missing(name)))
                .OfType<PreviewStatus>().Distinct().ToList();
        }
        async Task DryRunAsync(DryRun dryRun, ParseResult parse)
        {
            var previews = await FindAllAsync(dryRun.Session, parse, dryRun.Stop);
            foreach (var preview in previews.Where(preview => preview.State != PreviewStatuses.Removing))
                await StackDryRun.AddAsync(dryRun, preview.Stack);
        }
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, stop) =>
        {
            var previews = await FindAllAsync(session, parse, stop);
            foreach (var preview in previews.Where(preview => preview.State != PreviewStatuses.Removing))
                await session.Api.RemoveStackAsync(
                    new RemoveStackRequest { Name = preview.Stack, RequestId = Session.NewRequestId() },
                    cancellationToken: stop);
            var ends = new List<PreviewStatus>();
            foreach (var preview in previews)
                ends.Add(await AwaitEndAsync(session, preview, parse.GetValue(detach), stop));
            session.Out.Write(session.Json ? JsonOutput.Text(JsonOutput.List(ends, JsonOutput.Of))
                : string.Concat(ends.Select(DescribeEnd)));
            return ExitCode.Done;
        });
    }

    // With a misspelled parent, a pipeline would leave all its previews running.
    private static async Task CheckParentsAsync(Session session, IEnumerable<string?> parents, CancellationToken stop)
    {
        var stacks = await session.Api.ListStacksAsync(new ListStacksRequest(), cancellationToken: stop);
        if (parents.OfType<string>().Except(stacks.Stacks.Select(stack => stack.Name)).FirstOrDefault() is { } unknown)
            throw new RefusedException($"there is no stack '{Text.OneLine(unknown)}'; `orc stack ls` lists them");
    }

    private static string DescribeEnd(PreviewStatus preview) => preview switch
    {
        { Awaited.Count: > 0 } => $"preview {preview.Stack} has ended; the cluster removes the rest after the return "
            + $"of {Text.OneLine(string.Join(", ", preview.Awaited))}\n",
        { State: PreviewStatuses.Removing } => $"preview {preview.Stack} is being removed\n",
        _ => $"preview {preview.Stack} is removed\n",
    };

    private static async Task<PreviewStatus> AwaitEndAsync(
        Session session, PreviewStatus preview, bool detaches, CancellationToken stop)
    {
        for (var started = session.Time.GetTimestamp(); ; await Task.Delay(s_pause, session.Time, stop))
        {
            var left = (await ListAsync(session, preview.Parent, stop))
                .FirstOrDefault(each => each.Stack == preview.Stack && each.State == PreviewStatuses.Removing);
            if (left is null)
                return new PreviewStatus(preview) { State = "removed" };
            if (detaches || left.Awaited.Count > 0)
                return left;
            if (session.Time.GetElapsedTime(started) > s_patience)
                throw new RefusedException($"preview {preview.Stack} is still being removed, and the cluster keeps "
                    + "trying; the leader's log has the reason");
        }
    }

    private static async Task<IReadOnlyList<PreviewStatus>> ListAsync(
        Session session, string? parent, CancellationToken stop) =>
        (await session.Api.ListPreviewsAsync(
            new ListPreviewsRequest { Parent = parent ?? "" }, cancellationToken: stop)).Previews;

    private static PreviewStatus? Find(IReadOnlyList<PreviewStatus> all, string name)
    {
        var found = all.Where(preview => preview.Stack == name || PreviewNames.LabelOf(preview.Stack) == name
            || (name.Length > 0 && PreviewNames.StackOf(preview.Parent, name) == preview.Stack)).ToList();
        return found.Count <= 1 ? found.FirstOrDefault() : throw new RefusedException(
            $"several previews have this name: write {string.Join(" or ", found.Select(preview => preview.Stack))}");
    }

    private static RefusedException Missing(string name) =>
        new RefusedException($"there is no preview '{Text.OneLine(name)}'; `orc preview ls` lists them");
}
