using Google.Protobuf;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;

namespace Orchestrator.Cli.Setup;

/// <summary>Installs Orchestrator on another machine, and runs <c>orcd setup</c> there.</summary>
internal sealed class RemoteSetup(Session session, string destination)
{
    private const string Probe = """
        echo; echo "system=$(uname -sm)"; echo "user=$(id -u)";
        [ "$(id -u)" = 0 ] || sudo -n true 2>/dev/null && echo root=yes;
        command -v sudo >/dev/null && echo sudo=yes;
        [ -d /run/systemd/system ] && echo systemd=yes;
        command -v apt-get >/dev/null && echo apt=yes;
        v=$(dpkg-query -W libnftables1 2>/dev/null | cut -f 2);
        [ -n "$v" ] && dpkg --compare-versions "$v" lt 1.0.3 && echo "old-nftables=$v";
        PATH=$PATH:/usr/local/bin; command -v orcd >/dev/null && echo "orcd=$(orcd --version)";
        true
        """;

    private const string FirewallProbe = """
        echo; PATH=$PATH:/usr/sbin;
        firewall-cmd --state >/dev/null 2>&1 && echo firewall=firewalld;
        LC_ALL=C ufw status 2>/dev/null | grep -q "^Status: active" && echo firewall=ufw;
        true
        """;

    private const string Begin = """set -e; d=$(mktemp -d); trap "rm -rf $d" EXIT; chmod 755 $d; cd $d;""";

    // A new machine may be installing its own updates. Without package lists, apt would skip recommended packages.
    private const string InstallPackages = """
        cat >2.deb; export DEBIAN_FRONTEND=noninteractive;
        get() { apt-get -y -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold "$@" >log 2>&1; };
        apt-cache show btrfs-progs >/dev/null 2>&1 || get update || true;
        get install ./1.deb ./2.deb || { get update || true; get install ./1.deb ./2.deb; } ||
        { tail -n 8 log >&2; echo "orcd: apt-get cannot install the packages" >&2; exit 1; }
        """;

    private readonly SshMachine _machine =
        new(destination, line => session.Error.WriteLine($"{Text.OneLine(destination)}: {line}"));

    public string Destination => destination;

    public Task<string?> FindHostAsync(CancellationToken cancellation) => _machine.FindHostAsync(cancellation);

    /// <summary>Checks the machine, and installs the release unless the machine has one.</summary>
    /// <param name="packages">The directory that the user has named, or null.</param>
    public async Task InstallAsync(string? packages, CancellationToken cancellation)
    {
        var facts = ReadFacts(await _machine.RunScriptAsync(Probe, [], cancellation));
        if (FindObstacle(facts) is { } obstacle)
            throw new RefusedException($"{destination}: {obstacle}");
        _machine.UsesSudo = facts["user"] != "0";
        if (!facts.ContainsKey("root"))
            await AskPasswordAsync(cancellation);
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
        // Without the last command, a crash of orcd would end the shell, and look like a failure of ssh.
        var output = await _machine.RunScriptAsync(
            "PATH=$PATH:/usr/local/bin; orcd setup; exit $?", [input], cancellation);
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

    /// <summary>Returns "ufw" or "firewalld" if one of them is active, and otherwise an empty text.</summary>
    public async Task<string> FindFirewallAsync(CancellationToken cancellation) =>
        ReadFacts(await _machine.RunScriptAsync(FirewallProbe, [], cancellation)).GetValueOrDefault("firewall", "");

    internal static Dictionary<string, string> ReadFacts(string output) => output.Split('\n')
        .Select(line => line.Trim().Split('=', 2)).Where(pair => pair.Length == 2).Reverse()
        .DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], pair => Text.OneLine(pair[1]));

    internal static string? FindObstacle(IReadOnlyDictionary<string, string> facts) =>
        facts.GetValueOrDefault("system", "unknown") is not "Linux x86_64" and var system
            ? $"the system is {system}, but Orchestrator needs Linux on x86_64"
        : !facts.ContainsKey("systemd") ? "the machine runs no systemd; install and start orcd by hand"
        : facts.TryGetValue("old-nftables", out var old)
            ? $"the machine has libnftables {old}, but Orchestrator needs 1.0.3 or later, as in Debian 12"
        : !(facts.ContainsKey("root") || facts.ContainsKey("sudo")) || !facts.ContainsKey("user")
            ? "this user is not root, and the machine has no sudo; log in as root"
        : facts.GetValueOrDefault("orcd") is { } version && version.Split('.') is ["0", "1" or "2", ..]
            ? $"the machine has the release {version}, which this command cannot set up; upgrade its packages first"
        : null;

    // The password is tried alone first. After a wrong one, sudo would take the lines of the input for further ones.
    private async Task AskPasswordAsync(CancellationToken cancellation)
    {
        _machine.SudoPassword = await HiddenLine.ReadAsync(
            session.Streams, $"Password for sudo at {Text.OneLine(destination)}: ", cancellation);
        if (_machine.SudoPassword.Length == 0)
            throw new RefusedException(
                $"{destination}: this user cannot use sudo without a password; type it, or pipe it into this command");
        try
        {
            await _machine.RunScriptAsync("true", [], cancellation);
        }
        catch (RefusedException e) when (e.ExitCode != ExitCode.Unreachable)
        {
            throw new RefusedException(
                $"{destination}: sudo refuses this password or this user; try again, or log in as another user");
        }
    }

    private async Task SendAsync(IReadOnlyList<string> files, CancellationToken cancellation)
    {
        await using var first = File.OpenRead(files[0]);
        await using var second = files.Count > 1 ? File.OpenRead(files[1]) : Stream.Null;
        var script = files.Count > 1 ? $"{Begin} head -c {first.Length} >1.deb; {InstallPackages}"
            : $"{Begin} tar -xzf -; sh ./*/install.sh >/dev/null";
        await _machine.RunScriptAsync(script, [first, second], cancellation);
    }
}
