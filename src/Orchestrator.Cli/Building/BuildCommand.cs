using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;

namespace Orchestrator.Cli.Building;

/// <summary>Implements `orc build`.</summary>
internal static class BuildCommand
{
    public static Command Create(Shell shell)
    {
        var options = new BuildOptionSet();
        var progress = Progress();
        var quiet = Flag.Switch("--quiet", "print only the digest of the image", "-q");
        var idFile = Flag.Text("--iidfile", "FILE", "write the digest of the image to a file");
        var metadata = Flag.Text("--metadata-file", "FILE", "write the digests and names as JSON to a file");
        var load = Flag.Switch("--load", "ignored: the building machine always keeps the image");
        var push = Push();
        var node = BuildPlace.Option();
        var output = Flag.Many(
            "--output", "json|DIRECTORY|type=TYPE,dest=PATH",
            "json for scripts, or where the result goes; TYPE is local, tar, docker, oci, image or registry", "-o");
        var foreign = new ForeignBuildOptions();
        var command = new Command("build", "Build an image from a Dockerfile, here or on a node of the cluster")
        {
            progress, quiet, idFile, metadata, load, push, node, output,
        };
        options.AddTo(command);
        foreign.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var isQuiet = parse.GetValue(quiet);
            foreign.Check(session, parse);
            var request = options.Read(parse);
            var exports = Flag.Each(parse, output, o => BuildExport.IsFormat(o) ? null : BuildExport.Parse(o))
                .OfType<BuildExport>().ToList();
            session.Warn(options.FindWarnings(parse).Concat(exports.SelectMany(export => export.Warnings)));
            request.Options.Tags.Add([.. exports.SelectMany(export => export.Names).Except(request.Options.Tags)]);
            var pushes = parse.GetValue(push) || exports.Exists(export => export.Pushes);
            if (pushes && request.Options.Tags.Count == 0)
                throw new RefusedException(
                    "--push needs a name for the image; add -t REGISTRY/REPOSITORY:TAG", ExitCode.Usage);
            var isJoined = request.Options.Platforms.Distinct().Count() > 1;
            if (isJoined)
                CheckJoined(request, exports);
            var kind = isQuiet ? "quiet" : parse.GetValue(progress)!;
            var place = new BuildPlace(parse.GetValue(node), kind);
            // The connection is opened while the Dockerfile is read, because it takes much of an unchanged build.
            var routing = Task.Run(() => place.RouteAsync(session, request.Options, cancellation), cancellation);
            var built = isJoined ? await (await routing).BuildAsync(request, cancellation)
                : await RunAsync(session, request, kind, routing, cancellation);
            if (pushes)
                await (await routing).PushAsync(request.Options.Tags, !isQuiet && !session.Json, cancellation);
            foreach (var export in exports)
                await BuildExports.WriteAsync(session, export, built, request.Options.Tags, cancellation);
            if (parse.GetValue(idFile) is { } path)
                await File.WriteAllTextAsync(path, built.Digest, cancellation);
            if (parse.GetValue(metadata) is { } json)
                await File.WriteAllTextAsync(json, JsonOutput.Text(Metadata(built)), cancellation);
            // A tar on standard output must have no text behind it.
            (exports.Exists(export => export.Destination == "-") ? session.Error : session.Out).Write(
                session.Json ? JsonOutput.Text(JsonOutput.Of(built))
                : $"{(isQuiet ? built.Digest : Summary(built))}\n");
            return ExitCode.Done;
        }, parse => parse.GetValue(output)?.LastOrDefault(BuildExport.IsFormat) == "json");
    }

    /// <summary>Creates the option for the form of progress reports.</summary>
    public static Option<string> Progress()
    {
        var progress = new Option<string>("--progress")
        {
            Description = "form of the progress [BUILDKIT_PROGRESS, auto]",
            HelpName = "auto|plain|tty|quiet|rawjson",
            DefaultValueFactory = _ => Environment.GetEnvironmentVariable("BUILDKIT_PROGRESS") is { Length: > 0 } kind
                ? kind : "auto",
        };
        progress.AcceptOnlyFromAmong("auto", "plain", "tty", "quiet", "rawjson");
        return progress;
    }

    /// <summary>Creates the option <c>--push</c>, which pushes the new images to their registries.</summary>
    public static Option<bool> Push() => Flag.Switch("--push", "push the image under its names after the build");

    /// <param name="connecting">Completes when the session knows where it builds.</param>
    /// <exception cref="RefusedException">The build failed.</exception>
    public static async Task<BuiltImage> RunAsync(
        Session session, BuildRequest request, string progress, Task connecting, CancellationToken cancellation)
    {
        using var build = await PreparedBuild.ReadAsync(session, request, cancellation);
        await connecting;
        // The servers check the node to which they pass a build.
        if (!session.IsRelayed)
            await IsolationOffer.CheckAsync(session, request.Options.Isolation, cancellation);
        session.Warn(build.UnusedArguments.Select(a => $"no ARG declares the build argument {a}"));
        build.Job.Options.Quiet = progress == "quiet";
        async Task<BuiltImage> AttemptAsync(bool isRepeated)
        {
            using var view = BuildView.Of(session, progress);
            return await BuildCall.RunAsync(session, build.Job, view, cancellation);
        }

        return await (session.IsRelayed ? UploadAttempts.RunAsync(session, AttemptAsync, cancellation)
            : AttemptAsync(isRepeated: false));
    }

    private static void CheckJoined(BuildRequest request, List<BuildExport> exports)
    {
        const string subject = "a build for several platforms";
        if (request.Options.Tags.Count == 0)
            throw new RefusedException($"{subject} needs a name for the image; add -t NAME", ExitCode.Usage);
        if (request.Context == "-" || request.Dockerfile == "-")
            throw new RefusedException($"{subject} cannot read standard input; name a file", ExitCode.Usage);
        if (exports.Exists(export => export.Destination is not null))
            throw new RefusedException(
                $"{subject} cannot write files; use --push, or build once for each platform", ExitCode.Usage);
    }

    private static string Summary(BuiltImage built) => $"built {built.Digest}"
        + (built.Image?.References.Count > 0 ? $" as {string.Join(", ", built.Image.References.Select(Text.OneLine))}"
            : "");

    private static System.Text.Json.Nodes.JsonObject Metadata(BuiltImage built) => new()
    {
        ["containerimage.digest"] = built.Digest,
        ["containerimage.config.digest"] = built.Config,
        ["image.name"] = string.Join(',', built.Image?.References ?? []),
    };
}
