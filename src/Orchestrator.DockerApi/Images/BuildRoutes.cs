using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Orchestrator.BuildContexts;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Engine;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Images;
using Orchestrator.Local.Builds;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.Images;

internal sealed partial class BuildRoutes(MachineUseCases machine, ImageBuilder builder)
{
    private const int DockerfileBytesMost = (4 << 20) + 1;
    private static readonly string[] s_ignored =
    [
        "squash", "cpushares", "cpusetcpus", "cpusetmems", "memswap", "cgroupparent", "ulimits", "outputs",
        "securityopt",
    ];

    private static readonly string[] KnownFilters =
    [
        "until", "unused-for", "type", "id", "parent", "description", "inuse", "shared", "private", "mutable",
        "immutable", "label", "label!",
    ];

    public IEnumerable<ApiRoute> All =>
    [
        new("POST /build", BuildAsync),
        new ApiRoute("POST /build/prune", PruneAsync)
            .Rewording((refusal, _) => refusal.Reason is null ? null : refusal.After("failed to prune build cache")),
    ];

    private async Task BuildAsync(DockerCall call)
    {
        var options = ReadOptions(call, call.Query);
        using var context = await Task.Run(() => TarContext.Read(call.OpenArchive()));
        options.Dockerfile = context.ReadText(options.DockerfileName, DockerfileBytesMost)
            ?? throw DockerException.Failed($"Cannot locate specified Dockerfile: {options.DockerfileName}");
        CheckDockerfile(options);
        // Clients send the Dockerfile and these rules even if the rules exclude them.
        var rules = IgnoreRules.Parse(context.ReadText(".dockerignore", DockerfileBytesMost) ?? "", ".dockerignore");
        var build = new ArchiveBuild(builder, context.Source(rules));
        foreach (var name in s_ignored.Where(name => call.Query.IsOn(name) && call.Query[name] is not ("null" or "[]")))
            build.Warn($"{name} is not supported and has no effect");
        var building = build.RunAsync(new RequestedBuild(options, machine.Images.Registries).ToRequest(), call.Left);
        await foreach (var text in build.Output.ReadAllAsync(CancellationToken.None).Where(_ => !options.Quiet))
            await SendAsync(call, text).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await FinishAsync(call, build, building, options);
    }

    private static void CheckDockerfile(BuildOptions options)
    {
        if (options.Dockerfile.Length == 0)
            throw DockerException.Invalid($"the Dockerfile ({options.DockerfileName}) cannot be empty");
        if (options.Target.All(char.IsAsciiDigit))
            return;
        var stages = Dockerfile.Parse(options.Dockerfile, options.DockerfileName).Stages
            .Select(stage => stage.Name ?? $"{stage.Index}").ToList();
        if (!stages.Contains(options.Target, StringComparer.OrdinalIgnoreCase))
            throw DockerException.Invalid(
                $"target stage \"{options.Target}\" could not be found; the stages are {string.Join(", ", stages)}");
    }

    private static async Task FinishAsync(
        DockerCall call, ArchiveBuild build, Task<StoredImage> building, BuildOptions options)
    {
        try
        {
            var digest = (await building).Digest;
            await call.SendAsync(Json.One("aux", Json.One("ID", $"{digest}")));
            await SendAsync(call, options.Quiet ? $"{digest}\n" : $"Successfully built {digest.Hex[..12]}\n");
            foreach (var tag in options.Tags.Where(_ => !options.Quiet))
                await SendAsync(call, $"Successfully tagged {ImageJson.Shorten(tag)}\n");
        }
        catch (BuildException e) when (ExitCode().Match(e.Message) is { Success: true } match)
        {
            var (place, command, rest) = (match.Groups[1].Value, match.Groups[2].Value, match.Groups[4].Value);
            var code = int.Parse(match.Groups[3].Value, CultureInfo.InvariantCulture);
            var shell = command.StartsWith('[') ? "" : "/bin/sh -c ";
            await call.SendErrorAsync(
                $"The command '{shell}{command}' returned a non-zero code: {code}{rest} ({place})", code);
        }
        catch (BuildException e) when (build.FailedInstruction is "COPY" or "ADD")
        {
            await call.SendErrorAsync($"{build.FailedInstruction} failed: {e.Message}");
        }
    }

    private static async Task SendAsync(DockerCall call, string text) => await call.SendAsync(Json.One("stream", text));

    private static BuildOptions ReadOptions(DockerCall call, RequestQuery query)
    {
        if (query["version"] == "2")
            throw DockerException.Unsupported("version=2 is not supported; leave it out, or use `docker buildx build`");
        if (query["version"] is not ("" or "1"))
            throw DockerException.Invalid($"invalid version \"{query["version"]}\"; expected 1");
        foreach (var tag in query.All("t"))
            if (!ImageReference.TryParse(tag, out _, out var error))
                throw RequestQuery.BadImageName(tag, error).With(HttpStatusCode.InternalServerError);
        if (query["remote"].Length > 0)
            throw DockerException.Unsupported("remote is not supported; send the context as the body");
        var arguments = query.Read("buildargs", "error reading build args", all => all.Entries)
            .Where(argument => argument.Value.Exists).DistinctBy(a => a.Name);
        return new()
        {
            DockerfileName = query.All("dockerfile").FirstOrDefault("Dockerfile"), Tags = { query.All("t") },
            Target = query["target"], BuildArgs = { arguments.ToDictionary(a => a.Name, a => a.Value.Text) },
            Labels = { query.Read("labels", "error reading labels", all => all.Map) }, Quiet = query.IsOn("q"),
            Platforms = { query.All("platform").Select(RequestQuery.CheckPlatform) },
            NoCache = query.IsOn("nocache"), Pull = query.IsOn("pull"),
            CacheFrom = { query.Read("cachefrom", "error reading cache-from", all => all.Texts) },
            Network = query["networkmode"], ExtraHosts = { query.All("extrahosts") },
            ShmBytes = query.Number("shmsize", words: "strconv.ParseInt") ?? 0,
            MemoryBytes = query.Number("memory") ?? 0,
            Cpus = (query.Number("cpuquota", -1) ?? 0) / (query.Number("cpuperiod") is > 0 and var period ? period
                : 1e5),
            Logins = { RequestLogins.ForBuild(call) },
            Isolation = IsolationLevels.Parse(query["isolation"]) ?? Isolation.None,
        };
    }

    private async Task PruneAsync(DockerCall call)
    {
        var (filters, clock) =
            (call.Query.Filters.Select(filter => filter.Split('=', 2)).ToList(), machine.Images.Clock);
        DockerException.ThrowFirst(filters.Select(filter => filter[0]).Except(KnownFilters)
            .Select(name => $"failed to prune build cache: invalid filter '{name}'; expected until or type"));
        var ageMs = filters.Where(filter => filter[0] == "until")
            .Select(filter => clock.GetUtcNow().ToUnixTimeMilliseconds() - LocalTimes.ParseMs(filter[1], clock));
        var others = new CacheFilters([.. filters.Where(f => f[0] != "until").Select(f => string.Join('=', f))]);
        var prune = new CachePrune(TimeSpan.FromMilliseconds(ageMs.FirstOrDefault()))
        {
            KeepsShared = !call.Query.IsOn("all"), OnlyMounts = others.OnlyMounts,
            KeepBytes = Math.Max(ReadBytes(call, "keep-storage"), ReadBytes(call, "reserved-space")),
        };
        var (_, bytes) = others.Warning is null ? await Task.Run(() => builder.Cache.Prune(prune)) : default;
        await call.AnswerAsync(
            new JsonObject { ["CachesDeleted"] = null, ["SpaceReclaimed"] = bytes, ["Warning"] = others.Warning });
    }

    private static long ReadBytes(DockerCall call, string name) => call.Query.Number(
        name, words: $"{name} is in bytes and expects an integer", status: HttpStatusCode.BadRequest) ?? 0;

    [GeneratedRegex("^(.*?:[0-9]+): (?:ONBUILD )?(?i:RUN) (.*): ended with exit code ([0-9]{1,3})(.*)",
        RegexOptions.Singleline)]
    private static partial Regex ExitCode();
}
