using System.CommandLine;
using Orchestrator.Cli.Calls;

namespace Orchestrator.Cli.Building;

/// <summary>The options of `docker build` and `docker buildx build` that have no effect here. They give a
/// warning, unless they ask for what a build does anyway.</summary>
internal sealed class ForeignBuildOptions
{
    private const string NoAttestations = "images get no attestations";

    private readonly Option<bool> _check = Switch("--check"), _forceRemoval = Switch("--force-rm");
    private readonly Option<string[]> _call = Value("--call");

    private readonly (Option<bool> Option, bool Usual, string Reason)[] _switches =
    [
        (Switch("--rm"), true, "steps leave no containers"),
        (Switch("--disable-content-trust"), true, "signatures of base images are not checked"),
        (Switch("--compress"), false, "only changed files are sent"),
        (Switch("--debug"), false, "use --progress plain"),
        (Switch("--squash"), false, "all layers stay; copy the files into a stage that begins with FROM scratch"),
    ];

    // BuildKit ignores these, too.
    private readonly Option<string[]>[] _ignored =
        [Value("--cpu-shares", "-c"), Value("--cpuset-cpus"), Value("--cpuset-mems"), Value("--memory-swap")];

    private readonly (Option<string[]> Option, Func<string, bool> IsUsual, string Reason)[] _values =
    [
        (Value("--provenance"), IsOff, NoAttestations),
        (Value("--sbom"), IsOff, NoAttestations),
        (Value("--attest"), value => value.Split(',').Contains("disabled=true"), NoAttestations),
        (Value("--annotation"), _ => false, "images get no annotations; use --label"),
        (Value("--allow"), value => value is "network.host" or "security.insecure", "builds have no devices"),
        (Value("--builder"), value => value is "default" or "", "choose a node with --build-node"),
        (Value("--cgroup-parent"), value => value == "", "steps run in the cgroup of all builds"),
        (Value("--security-opt"), _ => false, "use RUN --security"),
        (Value("--ulimit"), _ => false, "run ulimit in the step"),
    ];

    public void AddTo(Command command)
    {
        Option[] all =
        [
            _check, _call, _forceRemoval, .. _switches.Select(s => s.Option), .. _ignored,
            .. _values.Select(v => v.Option),
        ];
        foreach (var option in all)
            command.Add(option);
    }

    /// <exception cref="RefusedException">An option asks for something else than a build.</exception>
    public void Check(Session session, ParseResult parse)
    {
        // A warning is not enough for these, because the steps would run although the user wants no build.
        if (parse.GetValue(_check))
            throw new RefusedException(
                "--check is not supported: the Dockerfile is checked only by a build", ExitCode.Usage);
        if (parse.GetValue(_call)?.FirstOrDefault(value => value != "build") is { } method)
            throw new RefusedException(
                $"--call={method} is not supported: there are no other methods than build", ExitCode.Usage);
        session.Warn(
            from known in _switches
            where parse.GetResult(known.Option) is { Implicit: false } && parse.GetValue(known.Option) != known.Usual
            select $"{known.Option.Name}{(known.Usual ? "=false" : "")} has no effect: {known.Reason}");
        session.Warn(
            from known in _values
            where parse.GetValue(known.Option)?.All(known.IsUsual) == false
            select $"{known.Option.Name} has no effect: {known.Reason}");
        session.Warn(_ignored.Where(o => parse.GetResult(o) is not null).Select(o => $"{o.Name} has no effect"));
    }

    private static bool IsOff(string value) => value is "false" or "0" or "disabled=true";

    private static Option<bool> Switch(string name) => new(name) { Hidden = true };

    private static Option<string[]> Value(string name, params string[] aliases) => new(name, aliases) { Hidden = true };
}
