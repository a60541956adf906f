using System.Text;
using Google.Protobuf;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Packages;
using Orchestrator.Cli.Terminal;
using Orchestrator.Model;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Cli.Setup;

/// <summary>Installs Orchestrator on another machine, and runs <c>orcd setup</c> there.</summary>
internal sealed class RemoteSetup(Session session, string destination)
{
    private const string Probe = """
        echo; echo "system=$(uname -sm)"; echo "user=$(id -u)";
        [ "$(id -u)" = 0 ] || sudo -n true 2>/dev/null && echo root=yes;
        command -v sudo >/dev/null && echo sudo=yes;
        [ -d /run/systemd/system ] && echo systemd=yes;
        command -v apt-get >/dev/null && dpkg-query -W dpkg >/dev/null 2>&1 && echo apt=yes;
        command -v dnf >/dev/null && echo dnf=yes;
        PATH=$PATH:/usr/local/bin; command -v orcd >/dev/null && echo "orcd=$(orcd --version)";
        true
        """;

    private const string FirewallProbe = """
        echo; PATH=$PATH:/usr/sbin;
        firewall-cmd --state >/dev/null 2>&1 && echo firewall=firewalld;
        LC_ALL=C ufw status 2>/dev/null | grep -q "^Status: active" && echo firewall=ufw;
        true
        """;

    private const string ServerProbe = """
        echo; PATH=$PATH:/usr/sbin; read -r host port; export host port;
        ip -o route get "$host" 2>/dev/null | grep -o "src [0-9a-f.:]*" | tr " " =;
        timeout 5 bash 2>/dev/null && echo open=yes;
        true
        """;

    private readonly SshMachine _machine =
        new(destination, line => session.Error.WriteLine($"{Text.OneLine(destination)}: {line}"));

    public string Destination => destination;

    public Task<string?> FindHostAsync(CancellationToken cancellation) => _machine.FindHostAsync(cancellation);

    /// <summary>Checks the machine, and installs the release unless the machine has one.</summary>
    /// <returns>The version that the machine has now.</returns>
    public async Task<string> InstallAsync(ReleasePackages packages, CancellationToken cancellation)
    {
        var facts = ReadFacts(await _machine.RunScriptAsync(Probe, [], cancellation));
        if (FindObstacle(facts) is { } obstacle)
            throw new RefusedException($"{destination}: {obstacle}");
        var kinds = KindsOf(facts);
        // A machine that has orcd gets nothing, and a server without an agent does not need all libraries.
        await CheckRequirementsAsync(kinds[0] != PackageKind.Archive || facts.ContainsKey("orcd"), cancellation);
        _machine.UsesSudo = facts["user"] != "0";
        if (!facts.ContainsKey("root"))
            await AskPasswordAsync(cancellation);
        var version = facts.GetValueOrDefault("orcd")?.Split('+')[0]
            ?? await InstallAsync(packages, FindArchitecture(facts)!, kinds, cancellation);
        if (version != packages.Version)
            session.Warn([$"{destination} has release {version}, and not {packages.Version}; `orc upgrade` gives all "
                + "machines the same release"]);
        return version;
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

    /// <summary>Returns the machine's address on the way to a server, and whether it can connect to that.</summary>
    public async Task<(string Source, bool IsOpen)> TryServerAsync(string server, CancellationToken cancellation)
    {
        // The first line is data. The second is for bash, because a script cannot have the quotes that it needs.
        var lines = Text.OneLine($"{FirewallAdvice.HostOf(server)} {server.Split(':')[^1]}")
            + "\n: <\"/dev/tcp/$host/$port\"\n";
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(lines));
        var facts = ReadFacts(await _machine.RunScriptAsync(ServerProbe, [input], cancellation));
        return (facts.GetValueOrDefault("src", ""), facts.ContainsKey("open"));
    }

    internal static Dictionary<string, string> ReadFacts(string output) => output.Split('\n')
        .Select(line => line.Trim().Split('=', 2)).Where(pair => pair.Length == 2).Reverse()
        .DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], pair => Text.OneLine(pair[1]));

    internal static string? FindObstacle(IReadOnlyDictionary<string, string> facts)
    {
        if (FindArchitecture(facts) is null)
            return $"the system is {facts.GetValueOrDefault("system", "unknown")}, but Orchestrator needs Linux on "
                + "x86_64 or aarch64";
        if (!facts.ContainsKey("systemd"))
            return "the machine runs no systemd; install and start orcd by hand";
        if (!(facts.ContainsKey("root") || facts.ContainsKey("sudo")) || !facts.ContainsKey("user"))
            return "this user is not root, and the machine has no sudo; log in as root";
        return facts.GetValueOrDefault("orcd")?.Split('+')[0] is var version && ReleaseWindow.IsTooOld(version)
            ? $"the machine has the release {version}; install {ReleaseWindow.Oldest} or {ReleaseWindow.Own} there"
            : null;
    }

    internal static string? FindArchitecture(IReadOnlyDictionary<string, string> facts) =>
        facts.GetValueOrDefault("system") switch
        {
            "Linux x86_64" => ProgramArchitecture.Amd64,
            "Linux aarch64" => ProgramArchitecture.Arm64,
            _ => null,
        };

    /// <summary>Returns the kinds of files that the machine can install, beginning with the best one.</summary>
    internal static IReadOnlyList<PackageKind> KindsOf(IReadOnlyDictionary<string, string> facts)
    {
        if (facts.ContainsKey("apt"))
            return [PackageKind.Debian, PackageKind.Archive];
        return facts.ContainsKey("dnf") ? [PackageKind.Rpm, PackageKind.Archive] : [PackageKind.Archive];
    }

    private async Task CheckRequirementsAsync(bool withPackages, CancellationToken cancellation)
    {
        await using var input = MachineRequirements.OpenInput();
        var output = await _machine.RunScriptAsync(MachineRequirements.Script(withPackages), [input], cancellation);
        if (MachineRequirements.ReadMisses(output) is { Count: > 0 } misses)
            throw new RefusedException(
                string.Join('\n', misses.Select(miss => $"{destination}: {miss}").Append("nothing was installed")));
    }

    /// <returns>The version of the installed files.</returns>
    private async Task<string> InstallAsync(
        ReleasePackages packages, string architecture, IReadOnlyList<PackageKind> kinds, CancellationToken cancellation)
    {
        var (set, files) = await packages.FindAsync(architecture, kinds, cancellation);
        // A package manager refuses the wrong architecture by itself, and installs libraries that are absent.
        if (set.Kind == PackageKind.Archive && ArchivePrograms.FindArchitecture(files[0]) is { } found
            && found != architecture)
            throw new RefusedException(
                $"{files[0]} has programs for {found}, but {destination} has {architecture}; nothing was installed");
        if (set.Kind != kinds[0])
            await CheckRequirementsAsync(withPackages: false, cancellation);
        session.Error.WriteLine($"{Text.OneLine(destination)}: installing {set.Names[0]}");
        await SendAsync(set.Kind, files, cancellation);
        packages.Remember(set);
        return set.Version;
    }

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

    private async Task SendAsync(PackageKind kind, IReadOnlyList<string> files, CancellationToken cancellation)
    {
        await using var first = File.OpenRead(files[0]);
        await using var second = files.Count > 1 ? File.OpenRead(files[1]) : Stream.Null;
        await _machine.RunScriptAsync(InstallScript.For(kind, [first, second]), [first, second], cancellation);
    }
}
