using Orchestrator.Oci.Runtime;

namespace Orchestrator.Runtime.Verbs;

/// <summary>
/// Reads the process for <c>exec</c> from a file, or takes the container's own process and changes it by the command
/// line.
/// </summary>
internal static class ExecProcess
{
    public static ProcessConfig From(RuntimeConfig config, Arguments arguments)
    {
        if (arguments.Value("--process", "-p") is { } file)
            return ProcessConfig.Parse(File.ReadAllBytes(file));
        if (arguments.Rest.Count == 0)
            throw new UsageException("the command is missing");
        var process = config.Process!;
        var user = User(process.User, arguments);
        // The kernel gives root its capabilities at the start of a program, but not with no-new-privileges.
        var ofRoot = user.Uid == 0 && process.User.Uid != 0 ? process.Capabilities?.Bounding ?? [] : [];
        return process with
        {
            Terminal = arguments.Has("--tty", "-t"),
            ConsoleSize = null,
            Args = arguments.Rest,
            Env = [.. process.Env, .. arguments.Values("--env", "-e"), .. arguments.Values("--env-from").Select(OwnVariable)],
            Cwd = arguments.Value("--cwd") ?? process.Cwd,
            User = user,
            Capabilities = Capabilities(process.Capabilities, [.. ofRoot, .. arguments.Values("--cap", "-c")]),
            ApparmorProfile = arguments.Value("--apparmor") is { Length: > 0 } profile ? profile : process.ApparmorProfile,
            SelinuxLabel = arguments.Value("--process-label") is { Length: > 0 } label ? label : process.SelinuxLabel,
            NoNewPrivileges = process.NoNewPrivileges || arguments.Has("--no-new-privs"),
        };
    }

    // The variable contains NAME=VALUE. The value is not passed on the command line, because all users of the machine
    // could read it there.
    private static string OwnVariable(string name) =>
        Environment.GetEnvironmentVariable(name) ?? throw new UsageException(
            $"--env-from: the variable {name} is not set; name one that contains NAME=VALUE");

    // Do not make these capabilities inheritable, because a program with file capabilities would then gain them
    // (CVE-2022-29162).
    private static CapabilitiesConfig? Capabilities(CapabilitiesConfig? own, string[] more) => more.Length == 0 ? own : (own ?? new CapabilitiesConfig()) with
    {
        Bounding = [.. own?.Bounding ?? [], .. more],
        Effective = [.. own?.Effective ?? [], .. more],
        Permitted = [.. own?.Permitted ?? [], .. more],
    };

    private static UserConfig User(UserConfig own, Arguments arguments)
    {
        var user = arguments.Value("--user", "-u") is { } text ? User(text) : own;
        var more = arguments.Values("--additional-gids", "-g").SelectMany(g => g.Split(',')).Select(Group).ToArray();
        return user with { AdditionalGids = [.. user.AdditionalGids, .. more] };
    }

    private static uint Group(string text) =>
        uint.TryParse(text, out var gid)
            ? gid : throw new UsageException($"--additional-gids: \"{text}\" is not the number of a group");

    private static UserConfig User(string text)
    {
        var parts = text.Split(':');
        var gid = 0u;
        if (parts.Length > 2 || !uint.TryParse(parts[0], out var uid) || (parts.Length == 2 && !uint.TryParse(parts[1], out gid)))
            throw new UsageException($"--user: \"{text}\" is not the number of a user; expected UID or UID:GID");
        return new UserConfig { Uid = uid, Gid = gid };
    }
}
