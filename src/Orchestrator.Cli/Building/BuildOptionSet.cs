using System.CommandLine;
using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Building;

/// <summary>Defines the options of `orc build`, which are those of `docker build`.</summary>
internal sealed class BuildOptionSet
{
    private readonly Argument<string> _context = new("CONTEXT")
    {
        Description = "directory with the files, URL of a git repository or tar, or - for standard input",
    };

    private readonly Option<string?> _file = Flag.Text("--file", "FILE", "Dockerfile [CONTEXT/Dockerfile]", "-f");
    private readonly Option<string[]> _tags = Flag.Many("--tag", "NAME[:TAG]", "name of the image", "-t");
    private readonly Option<string?> _target =
        Flag.Text("--target", "STAGE", "build only this stage, and those that it needs");
    private readonly Option<string[]> _arguments =
        Flag.Many("--build-arg", "NAME[=VALUE]", "value for an ARG [the variable NAME]");
    private readonly Option<string[]> _secrets =
        Flag.Many("--secret", "id=ID,src=FILE", "secret for RUN --mount=type=secret");
    private readonly Option<string[]> _ssh =
        Flag.Many("--ssh", "default|ID=SOCKET", "SSH agent for RUN --mount=type=ssh");
    private readonly Option<string[]> _labels = Flag.Many("--label", "NAME=VALUE", "label of the image");
    private readonly Option<string[]> _platforms =
        Flag.Many("--platform", "OS/ARCH", "platforms of the image, each built on such a node [the builder's]");
    private readonly Option<bool> _noCache = Flag.Switch("--no-cache", "run all steps again");
    private readonly Option<string[]> _noCacheFilter =
        Flag.Many("--no-cache-filter", "STAGE", "run the steps of this stage again");
    private readonly Option<bool> _pull = Flag.Switch("--pull", "ask the registry for newer base images");
    private readonly Option<string[]> _cacheFrom =
        Flag.Many("--cache-from", "IMAGE", "use the layers of this image if its steps are the same");
    private readonly Option<string[]> _cacheTo =
        Flag.Many("--cache-to", "inline", "let --cache-from use the layers of the new image on other machines");
    private readonly Option<string[]> _contexts =
        Flag.Many("--build-context", "NAME=PATH", "further files for --from=NAME; also docker-image://IMAGE");
    private readonly Option<string?> _network =
        Flag.Text("--network", "NETWORK", "network of RUN: none, host or a name");
    private readonly Option<string[]> _hosts = Flag.Many("--add-host", "HOST:ADDRESS", "further name for RUN");
    private readonly Option<Isolation?> _isolation = Flag.Level("--isolation", "isolation of the RUN steps [none]");
    private readonly Option<long?> _shm = Flag.Size("--shm-size", "size of /dev/shm");
    private readonly Option<long?> _memory = Flag.Size("--memory", "most memory of a step", "-m");
    private readonly Option<double> _cpus = new("--cpus") { Description = "most processors of a step", HelpName = "N" };
    private readonly Option<long> _quota = new("--cpu-quota") { Hidden = true };
    private readonly Option<long> _period = new("--cpu-period") { Hidden = true };
    private readonly Option<long?> _timeout =
        Flag.Milliseconds("--timeout", "longest time of a step, 0 for no limit [2h]");

    public void AddTo(Command command)
    {
        command.Add(_context);
        foreach (var option in new Option[]
        {
            _file, _tags, _target, _arguments, _secrets, _ssh, _labels, _platforms, _noCache, _noCacheFilter, _pull,
            _cacheFrom, _cacheTo, _contexts, _network, _hosts, _shm, _memory, _cpus, _quota, _period, _timeout,
            _isolation,
        })
            command.Add(option);
    }

    /// <exception cref="RefusedException">A value is malformed.</exception>
    public BuildRequest Read(ParseResult parse)
    {
        var options = new BuildOptions
        {
            Tags = { parse.GetValue(_tags) ?? [] },
            Target = parse.GetValue(_target) ?? "",
            Platforms = { (parse.GetValue(_platforms) ?? []).SelectMany(Parts) },
            NoCache = parse.GetValue(_noCache),
            NoCacheStages = { (parse.GetValue(_noCacheFilter) ?? []).SelectMany(Parts) },
            Pull = parse.GetValue(_pull),
            CacheFrom =
                { Flag.Each(parse, _cacheFrom, c => IsForeignCache(c) ? null : CacheImage(c)).OfType<string>() },
            Network = parse.GetValue(_network) is { } network and not "default" ? network : "",
            ExtraHosts = { Flag.Each(parse, _hosts, Host) },
            ShmBytes = parse.GetValue(_shm) ?? 0,
            MemoryBytes = parse.GetValue(_memory) ?? 0,
            Cpus = CpusOf(parse),
            Isolation = parse.GetValue(_isolation) ?? Isolation.None,
            InlineCache = parse.GetValue(_cacheTo)?.Any(IsInline) == true,
        };
        if (parse.GetValue(_timeout) is { } timeout)
            options.StepTimeoutMs = timeout;
        foreach (var (name, value) in Flag.Each(parse, _arguments, Argument).OfType<(string, string)>())
            options.BuildArgs[name] = value;
        foreach (var (name, value) in Flag.Each(parse, _labels, Pair))
            options.Labels[name] = value;
        foreach (var (id, content) in Flag.Each(parse, _secrets, BuildSecrets.Read))
            options.Secrets[id] = content;
        AddEpoch(options);
        ReadInlineCache(options);
        return new BuildRequest(parse.GetRequiredValue(_context), options)
        {
            Dockerfile = parse.GetValue(_file) is { Length: > 0 } file ? file : null,
            // If a name is given twice, the last value counts.
            Contexts = Flag.Each(parse, _contexts, NamedContext).Reverse().DistinctBy(c => c.Name).ToDictionary(),
            SshSockets = Flag.Each(parse, _ssh, BuildSecrets.ReadSsh).Reverse().DistinctBy(s => s.Id).ToDictionary(),
        };
    }

    /// <summary>The warnings leave out the values, because the settings of a cache can contain a token.</summary>
    public IEnumerable<string> FindWarnings(ParseResult parse)
    {
        if (parse.GetValue(_cacheFrom)?.Any(IsForeignCache) == true)
            yield return "--cache-from has no effect with another cache than an image";
        if (parse.GetValue(_cacheTo)?.All(IsInline) == false)
            yield return "--cache-to has no effect with another cache than inline";
    }

    /// <summary>Turns the inline cache on if the build argument BUILDKIT_INLINE_CACHE is 1, as Docker does.</summary>
    public static void ReadInlineCache(BuildOptions options) =>
        options.InlineCache |= options.BuildArgs.TryGetValue("BUILDKIT_INLINE_CACHE", out var value) && value == "1";

    /// <summary>Tools for reproducible builds set the time in this variable.</summary>
    public static void AddEpoch(BuildOptions options)
    {
        const string name = "SOURCE_DATE_EPOCH";
        if (Environment.GetEnvironmentVariable(name) is { Length: > 0 } epoch && !options.BuildArgs.ContainsKey(name))
            options.BuildArgs[name] = epoch;
    }

    /// <summary>Reads a source of cached steps: an image, also as "type=registry,ref=IMAGE".</summary>
    /// <exception cref="FormatException">The type is not supported.</exception>
    public static string CacheImage(string text)
    {
        if (!text.Contains('=', StringComparison.Ordinal))
            return text;
        var fields = text.Split(',').Select(f => f.Split('=', 2)).ToLookup(f => f[0], f => f.ElementAtOrDefault(1));
        return fields["type"].FirstOrDefault() is "registry" && fields["ref"].FirstOrDefault() is { Length: > 0 } image
            ? image
            : throw new FormatException("expected IMAGE or type=registry,ref=IMAGE");
    }

    /// <summary>Reads "HOST:ADDRESS" or "HOST=ADDRESS".</summary>
    /// <exception cref="FormatException">The value is malformed.</exception>
    public static string Host(string text)
    {
        var at = text.IndexOfAny(['=', ':']);
        return at > 0 && at < text.Length - 1 ? $"{text[..at]}={text[(at + 1)..].Trim('[', ']')}"
            : throw new FormatException("expected HOST:ADDRESS");
    }

    private static bool IsInline(string cache) => cache == "inline" || Parts(cache).Contains("type=inline");

    private static bool IsForeignCache(string cache) =>
        Parts(cache).Any(field => field.Split('=') is ["type", not "registry"]);

    private double CpusOf(ParseResult parse)
    {
        const long usualPeriod = 100_000;
        var (quota, period) = (parse.GetValue(_quota), parse.GetValue(_period));
        return quota > 0 ? (double)quota / (period > 0 ? period : usualPeriod) : parse.GetValue(_cpus);
    }

    private static (string Name, string Value)? Argument(string text) =>
        FlagValues.Variable(text, Environment.GetEnvironmentVariable);

    private static string[] Parts(string list) => list.Split(',', StringSplitOptions.RemoveEmptyEntries);

    private static (string Name, string Value) Pair(string text) =>
        text.Split('=', 2) is [{ Length: > 0 } name, .. var rest] ? (name, rest.ElementAtOrDefault(0) ?? "")
            : throw new FormatException("expected NAME=VALUE");

    private static (string Name, string Place) NamedContext(string text) =>
        text.Split('=', 2) is [{ Length: > 0 } name, { Length: > 0 } place] ? (name, place)
            : throw new FormatException("expected NAME=PATH, NAME=URL or NAME=docker-image://IMAGE");
}
