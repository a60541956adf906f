using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Sources;

namespace Orchestrator.Cli.Sources;

/// <summary>Implements <c>orc git</c>, with the commands that add, show, change and remove sources.</summary>
internal static class SourceCommands
{
    public static Command Create(Shell shell) => new Command("git", "Let stacks follow Git repositories")
    {
        Add(shell), List(shell), Show(shell), Set(shell), Remove(shell), Pause(shell, isPaused: true),
        Pause(shell, isPaused: false), SourceRunCommands.Sync(shell), SourceRunCommands.List(shell),
        SourceRunCommands.Logs(shell), SourceRunCommands.Approve(shell), SourceRunCommands.Diff(shell),
        SourceRunCommands.Deploy(shell, repairs: true), SourceRunCommands.Deploy(shell, repairs: false),
        SourceKeyCommands.Age(shell), SourceKeyCommands.DeployKey(shell),
        SourceKeyCommands.Webhook(shell), SourceVariableCommands.Create(shell), SourceReviewCommands.Review(shell),
        SourceReviewCommands.Grant(shell),
    };

    private static Command Add(Shell shell)
    {
        var url = new Argument<string>("URL") { Description = "address of the repository, for SSH or HTTPS" };
        var (name, options) = (Flag.Text("--name", "NAME", "name of the source [that of the repository]"),
            new SourceOptions());
        var command = new Command("add", "Deploy each commit of a repository") { url, name };
        options.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var known = new GitSettings { Url = GitUrl.WithoutUser(parse.GetRequiredValue(url)), Directory = "." };
            var repository = SourceLayout.NameFrom(GitUrl.Parse(known.Url)?.Repository ?? throw new RefusedException(
                $"the address must be {GitUrl.Accepted}; give a token with --token-file", ExitCode.Usage));
            var request = await options.ReadAsync(session, parse, known, stop);
            request.Name = parse.GetValue(name) ?? repository;
            if (!options.NamesStack(parse))
                request.Settings.Stack = ChooseStack(request);
            var status = await new SourceClient(session, stop).Api.AddSourceAsync(request, cancellationToken: stop);
            session.Warn(status.Warnings);
            return session.Say(status, SourceText.Welcome(status.Source));
        });
    }

    private static string ChooseStack(SourceRequest request)
    {
        if (SourceLayout.IsPattern(request.Settings))
            return "";
        return request.Settings.Directory == "." ? request.Name
            : SourceLayout.NameFrom(request.Settings.Directory.Split('/')[^1]);
    }

    private static Command Set(Shell shell)
    {
        var (name, options) = (SourceClient.Name(), new SourceOptions());
        var url = Flag.Text("--url", "URL", "new address of the repository");
        var takeOver = Flag.Switch("--take-over", "give the source your rights in place of those that it has");
        var command = new Command("set", "Change a Git source; an empty value or =false removes a setting")
        {
            name, url, takeOver,
        };
        options.AddTo(command);
        return shell.On(command, async (session, parse, stop) =>
        {
            var client = new SourceClient(session, stop);
            var known = (await client.FindAsync(parse.GetRequiredValue(name))).Source;
            var request = await options.ReadAsync(session, parse, known.Settings, stop);
            (request.Name, request.SettingsRevision) = (known.Name, known.SettingsRevision);
            (request.TakesOver, request.Settings.Url) = (parse.GetValue(takeOver),
                parse.GetValue(url) ?? known.Settings.Url);
            // The same text is a name for one directory, and only the start of a name for a pattern.
            if (!options.NamesStack(parse) && SourceLayout.IsPattern(known.Settings) != SourceLayout.IsPattern(
                request.Settings))
                request.Settings.Stack = ChooseStack(request);
            var status = await client.Api.UpdateSourceAsync(request, cancellationToken: stop);
            session.Warn(status.Warnings);
            return session.Say(
                status, status.Source.Keys.DeployKey == known.Keys.DeployKey && status.Source.Keys.HostKeys.Equals(
                    known.Keys.HostKeys)
                    ? $"source {known.Name} is changed" : SourceText.Welcome(status.Source));
        });
    }

    private static Command List(Shell shell) =>
        shell.OnList(new Command("ls", "List the Git sources"), async (session, _, stop) =>
    {
        var all = await new SourceClient(session, stop).Api.ListSourcesAsync(new ListSourcesRequest(),
            cancellationToken: stop);
        return session.Show(() => JsonOutput.List(all.Sources, JsonOutput.Of), () => SourceText.List(all.Sources));
    });

    private static Command Show(Shell shell)
    {
        var name = SourceClient.Name();
        var command = new Command("show", "Show a Git source with its stacks and problems") { name };
        return shell.On(command, async (session, parse, stop) =>
        {
            var status = await new SourceClient(session, stop).FindAsync(parse.GetRequiredValue(name));
            return session.Say(status, SourceText.Describe(status).TrimEnd('\n'));
        });
    }

    private static Command Remove(Shell shell)
    {
        var (name, force) = (SourceClient.Name(), Flag.Switch("--force", "also if files are encrypted for its key"));
        var command = new Command("rm", "Remove a Git source with its keys; its stacks stay") { name, force };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) => dryRun.RemoveAsync(
            "source", parse.GetRequiredValue(name), api => api.RemoveSourceAsync,
            new RemoveSourceRequest { Name = parse.GetRequiredValue(name), Force = parse.GetValue(force) });
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, stop) =>
        {
            var request = new RemoveSourceRequest
            {
                Name = parse.GetRequiredValue(name),
                Force = parse.GetValue(force)
            };
            return session.Say(
                await new SourceClient(session, stop).Api.RemoveSourceAsync(request, cancellationToken: stop),
                $"source {request.Name} is removed; its stacks and their data stay");
        });
    }

    private static Command Pause(Shell shell, bool isPaused)
    {
        var name = SourceClient.Name();
        var command = isPaused ? new Command("pause", "Deploy nothing from a Git source for now") { name }
            : new Command("resume", "Let a paused Git source deploy again") { name };
        return shell.On(command, async (session, parse, stop) =>
        {
            var request = new PauseSourceRequest { Name = parse.GetRequiredValue(name), Paused = isPaused };
            return session.Say(
                await new SourceClient(session, stop).Api.PauseSourceAsync(request, cancellationToken: stop),
                $"source {request.Name} {(isPaused ? "is paused" : "follows its repository again")}");
        });
    }
}
