using System.CommandLine;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Compose.Loading;

namespace Orchestrator.Cli.Composing;

/// <summary>The flags that decide whether <c>up</c>, <c>create</c> and <c>run</c> build and pull. Without them, only
/// a missing image is built, and only if no registry has it.</summary>
internal sealed class ImageOptions
{
    private readonly Option<bool> _build = Flag.Switch("--build", "build the images first");
    private readonly Option<bool> _noBuild = Flag.Switch("--no-build", "build no image, even if it is missing");

    private readonly Option<string?> _pull =
        Flag.Text("--pull", "always|missing|never", "with always: look up the tags first, as `pull` does");

    public void AddTo(Command command)
    {
        _pull.AcceptOnlyFromAmong("always", "missing", "never", "policy");
        foreach (var option in new Option[] { _build, _noBuild, _pull })
            command.Add(option);
        HiddenFlags.Accept(command, "--quiet-pull", "--quiet-build");
    }

    public bool Pulls(ParseResult parse) => parse.GetValue(_pull) == "always";

    /// <returns>The digests of the built images.</returns>
    public async Task<IReadOnlyList<string>> PrepareAsync(
        Session session, ParseResult parse, ComposeResult files, List<string> services, CancellationToken stop)
    {
        if (parse.GetValue(_build) && parse.GetValue(_noBuild))
            throw new RefusedException("--build and --no-build cannot be used together", ExitCode.Usage);
        if (Pulls(parse))
            PullCommand.Check(session, files, await PullCommand.PullAsync(session, files, services, false, stop));
        if (parse.GetValue(_noBuild))
            return [];
        var wanted = parse.GetValue(_build) ? services : await DropAvailableAsync(session, files, services, stop);
        var choice = new BuildChoice(parse.GetValue(_build), wanted) { UsualPolicy = "missing" };
        var place = new BuildPlace(null, "auto") { MayNotBuild = !choice.IsForced };
        return await ServiceBuilds.BuildAsync(session, files, choice, place, stop);
    }

    private static async Task<List<string>> DropAvailableAsync(
        Session session, ComposeResult files, List<string> services, CancellationToken stop)
    {
        var named = files.Builds.Where(build => build is { IsNamed: true, PullPolicy: "" or "missing" })
            .Select(build => build.Service).Intersect(services).ToList();
        var pulls = await PullCommand.PullAsync(session, files, named, onlyMissing: true, stop);
        var lacking = pulls.Services.Where(pull => pull.Problem.Length > 0).Select(pull => pull.Service);
        return [.. services.Except(named.Except(lacking))];
    }
}
