using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Execution;
using Orchestrator.Transport;
using Orchestrator.Upgrading;

namespace Orchestrator.Setup;

/// <summary>The systemd unit of this machine's server or agent, with its flags and credentials.</summary>
/// <param name="kind">"server" or "agent".</param>
internal sealed class DaemonUnit(string kind)
{
    private static readonly TimeSpan s_command = TimeSpan.FromSeconds(60), s_start = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100);

    public string DataDirectory => Flag("--data-dir") ?? "/var/lib/orchestrator";

    public string Hostname => Flag("--hostname") ?? Environment.MachineName;

    public string IdentityDirectory => Path.Combine(DataDirectory, kind);

    private string Name => $"orcd-{kind}.service";

    private string FlagsPath => $"/etc/orchestrator/{kind}.env";

    public Credentials? LoadCredentials() =>
        Credentials.Exist(IdentityDirectory) ? Credentials.Load(IdentityDirectory) : null;

    /// <summary>Returns whether the daemon has credentials, and they belong to none of the given CAs.</summary>
    public bool IsOfOtherCluster(Func<X509Certificate2, bool> isOurs) =>
        LoadCredentials() is { } credentials && !credentials.Trusted.All.Any(isOurs);

    public string? Flag(string name) => ReadFlags().Find(name);

    /// <summary>Gives a flag a value, or removes the flag if the value is null.</summary>
    public void SetFlag(string name, string? value)
    {
        var flags = ReadFlags();
        if (flags.Find(name) == value)
            return;
        flags.Set(name, value);
        Save(flags);
    }

    public bool HasSwitch(string name) => ReadFlags().HasSwitch(name);

    public void SetSwitch(string name, bool isOn)
    {
        var flags = ReadFlags();
        flags.SetSwitch(name, isOn);
        Save(flags);
    }

    public async Task CheckInstalledAsync()
    {
        if (!Directory.Exists("/run/systemd/system"))
            throw new SetupException("this machine runs no systemd; start `orcd server` and `orcd agent` yourself");
        if (await Daemons.PropertyAsync(Name, "LoadState") is not "loaded" and var state)
            throw new SetupException($"the unit {Name} is {state}; install the package, or run install.sh");
    }

    public async Task<bool> IsOffAsync() => await Daemons.PropertyAsync(Name, "ActiveState") is "inactive" or "failed";

    public Task StopAsync() => ControlAsync("stop");

    /// <summary>Starts the unit unless it runs, and waits for it. The unit also starts at each boot.</summary>
    /// <param name="isUp">Returns whether the daemon that systemd has started also works.</param>
    /// <exception cref="SetupException">The daemon fails or hangs. It is left as it was found.</exception>
    public async Task StartAsync(Func<bool> isUp, CancellationToken cancellation)
    {
        var wasOff = await IsOffAsync();
        await ControlAsync("enable", "--now", "--no-block");
        if (await AwaitStartAsync(isUp, cancellation) is not { } failure)
            return;
        var message = await Daemons.LastMessageAsync(Name);
        if (wasOff)
            await ControlAsync("disable", "--now");
        throw new SetupException($"the {kind} {failure}: {message} (more: journalctl -u orcd-{kind})");
    }

    private async Task<string?> AwaitStartAsync(Func<bool> isUp, CancellationToken cancellation)
    {
        for (var began = Environment.TickCount64; Environment.TickCount64 - began < s_start.TotalMilliseconds;)
        {
            var state = await Daemons.PropertyAsync(Name, "SubState");
            if (state == "running" && isUp())
                return null;
            if (state is "failed" or "auto-restart")
                return "does not start";
            await Task.Delay(s_pause, cancellation);
        }
        return $"is not ready after {s_start.TotalSeconds:0} s";
    }

    private Task<string> ControlAsync(params string[] arguments) =>
        OtherProgram.RunAsync(s_command, "systemctl", [.. arguments, Name]);

    private void Save(UnitFlags flags)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(FlagsPath)!);
        AtomicFile.Write(FlagsPath, Encoding.UTF8.GetBytes(flags.ToString()));
    }

    private UnitFlags ReadFlags() => new(File.Exists(FlagsPath) ? File.ReadAllText(FlagsPath) : "");
}
