using System.CommandLine;
using Orchestrator.Cli.Calls;

namespace Orchestrator.Cli.Building;

/// <summary>The options of `docker build` and `docker buildx build` that have no effect here. They are accepted if
/// they ask for nothing new, and otherwise refused by name.</summary>
internal sealed class ForeignBuildOptions
{
    private const string NoAttestations = "images get no attestations";

    private readonly Option<bool>[] _switches =
        [.. new[] { "--rm", "--force-rm", "--compress", "--disable-content-trust", "--debug" }.Select(Switch)];

    private readonly (Option<bool> Option, string Reason)[] _refusedSwitches =
    [
        (Switch("--squash"), "copy the files into a stage that begins with FROM scratch"),
        (Switch("--check"), "the Dockerfile is checked only by a build"),
    ];

    // BuildKit ignores these, too.
    private readonly Option<string[]>[] _ignored =
        [Value("--cpu-shares", "-c"), Value("--cpuset-cpus"), Value("--cpuset-mems"), Value("--memory-swap")];

    private readonly (Option<string[]> Option, Func<string, bool> Accepts, string Reason)[] _values =
    [
        (Value("--provenance"), IsOff, NoAttestations),
        (Value("--sbom"), IsOff, NoAttestations),
        (Value("--attest"), value => value.Split(',').Contains("disabled=true"), NoAttestations),
        (Value("--annotation"), _ => false, "images get no annotations; use --label"),
        (Value("--allow"), value => value is "network.host" or "security.insecure", "builds have no devices"),
        (Value("--builder"), value => value is "default" or "", "choose a node with --build-node"),
        (Value("--call"), value => value == "build", "there are no other methods than build"),
        (Value("--cgroup-parent"), value => value == "", "steps run in the cgroup of all builds"),
        (Value("--security-opt"), _ => false, "use RUN --security"),
        (Value("--ulimit"), _ => false, "run ulimit in the step"),
    ];

    public void AddTo(Command command)
    {
        Option[] all =
            [.. _switches, .. _refusedSwitches.Select(s => s.Option), .. _ignored, .. _values.Select(v => v.Option)];
        foreach (var option in all)
            command.Add(option);
    }

    /// <exception cref="RefusedException">An option asks for something that builds cannot do.</exception>
    public void Check(Session session, ParseResult parse)
    {
        IEnumerable<string> refused =
        [
            .. _refusedSwitches.Where(s => parse.GetValue(s.Option))
                .Select(s => $"{s.Option.Name} is not supported: {s.Reason}"),
            .. from known in _values
               from value in parse.GetValue(known.Option) ?? []
               where !known.Accepts(value)
               select $"{known.Option.Name}={value} is not supported: {known.Reason}",
        ];
        if (refused.Any())
            throw new RefusedException(string.Join('\n', refused), ExitCode.Usage);
        session.Warn(_ignored.Where(o => parse.GetResult(o) is not null).Select(o => $"{o.Name} has no effect"));
    }

    private static bool IsOff(string value) => value is "false" or "0" or "disabled=true";

    private static Option<bool> Switch(string name) => new(name) { Hidden = true };

    private static Option<string[]> Value(string name, params string[] aliases) => new(name, aliases) { Hidden = true };
}
