using Google.Protobuf;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Setup;

/// <summary>Installs Orchestrator on another machine, and runs <c>orcd setup</c> there.</summary>
internal sealed class RemoteSetup(Session session, string destination)
{
    private const string Probe = """
        echo; echo "system=$(uname -sm)"; echo "user=$(id -u)";
        [ "$(id -u)" = 0 ] || sudo -n true 2>/dev/null && echo root=yes;
        [ -d /run/systemd/system ] && echo systemd=yes;
        command -v apt-get >/dev/null && echo apt=yes;
        PATH=$PATH:/usr/local/bin; command -v orcd >/dev/null && echo "orcd=$(orcd --version)";
        true
        """;

    private const string Begin = """set -e; d=$(mktemp -d); trap "rm -rf $d" EXIT; chmod 755 $d; cd $d;""";

    // A new machine may have no package lists, and may be installing its own updates.
    private const string InstallPackages = """
        cat >2.deb; export DEBIAN_FRONTEND=noninteractive;
        get() { apt-get -y -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold "$@" >log 2>&1; };
        get install ./1.deb ./2.deb || { get update || true; get install ./1.deb ./2.deb; } ||
        { tail -n 8 log >&2; echo "orcd: apt-get cannot install the packages" >&2; exit 1; }
        """;

    private readonly SshMachine _machine =
        new(destination, line => session.Error.WriteLine($"{Text.OneLine(destination)}: {line}"));

    public Task<string?> FindHostAsync(CancellationToken cancellation) => _machine.FindHostAsync(cancellation);

    /// <summary>Checks the machine, and installs the release unless the machine has one.</summary>
    /// <param name="packages">The directory that the user has named, or null.</param>
    public async Task InstallAsync(string? packages, CancellationToken cancellation)
    {
        var facts = ReadFacts(await _machine.RunScriptAsync(Probe, [], cancellation));
        if (FindObstacle(facts) is { } obstacle)
            throw new RefusedException($"{destination}: {obstacle}");
        _machine.UsesSudo = facts["user"] != "0";
        if (facts.ContainsKey("orcd"))
            return;
        var release = ReleasePackages.Find(packages);
        var files = facts.ContainsKey("apt") && release.Debian is [_, _] ? release.Debian : [release.Archive];
        session.Error.WriteLine($"{Text.OneLine(destination)}: installing {Path.GetFileName(files[0])}");
        await SendAsync(files, cancellation);
        release.Remember();
    }

    public async Task<SetupResult> RunAsync(SetupRequest request, CancellationToken cancellation)
    {
        using var input = new MemoryStream(request.ToByteArray());
        var output = await _machine.RunScriptAsync("PATH=$PATH:/usr/local/bin; exec orcd setup", [input], cancellation);
        try
        {
            // The login scripts of the machine may print other lines first.
            var last = output.Split('\n').SkipLast(1).LastOrDefault("");
            return SetupResult.Parser.ParseFrom(ByteString.FromBase64(last));
        }
        catch (Exception e) when (e is FormatException or InvalidProtocolBufferException)
        {
            throw new RefusedException($"{destination}: the answer of `orcd setup` is malformed: {e.Message}");
        }
    }

    internal static Dictionary<string, string> ReadFacts(string output) => output.Split('\n')
        .Select(line => line.Trim().Split('=', 2)).Where(pair => pair.Length == 2).Reverse()
        .DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], pair => Text.OneLine(pair[1]));

    internal static string? FindObstacle(IReadOnlyDictionary<string, string> facts) =>
        facts.GetValueOrDefault("system", "unknown") is not "Linux x86_64" and var system
            ? $"the system is {system}, but Orchestrator needs Linux on x86_64"
        : !facts.ContainsKey("systemd") ? "the machine runs no systemd; install and start orcd by hand"
        : !facts.ContainsKey("root") || !facts.ContainsKey("user")
            ? "this user is not root, and cannot use sudo without a password; log in as another one"
        : facts.GetValueOrDefault("orcd") is { } version && version.Split('.') is ["0", "1" or "2", ..]
            ? $"the machine has the release {version}, which this command cannot set up; upgrade its packages first"
        : null;

    private async Task SendAsync(IReadOnlyList<string> files, CancellationToken cancellation)
    {
        await using var first = File.OpenRead(files[0]);
        await using var second = files.Count > 1 ? File.OpenRead(files[1]) : Stream.Null;
        var script = files.Count > 1 ? $"{Begin} head -c {first.Length} >1.deb; {InstallPackages}"
            : $"{Begin} tar -xzf -; sh ./*/install.sh >/dev/null";
        await _machine.RunScriptAsync(script, [first, second], cancellation);
    }
}
