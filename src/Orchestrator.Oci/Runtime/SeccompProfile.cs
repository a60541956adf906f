using System.Runtime.Versioning;
using System.Text.Json;
using Orchestrator.Linux;

namespace Orchestrator.Oci.Runtime;

/// <summary>A seccomp profile in the format of Docker's <c>--security-opt seccomp=FILE</c>. It is like linux.seccomp,
/// but its rules may depend on capabilities, architecture and kernel.</summary>
public sealed record SeccompProfile
{
    [SupportedOSPlatform("linux")]
    private static string Architecture => ThisKernel.Abi.Name;

    [SupportedOSPlatform("linux")]
    private static string Native => ThisKernel.Abi.CallTables()[0].Name;

    public string DefaultAction { get; set; } = "";
    public uint? DefaultErrnoRet { get; init; }
    public IReadOnlyList<string>? Architectures { get; init; }
    public IReadOnlyList<ProfileArchitecture>? ArchMap { get; init; }
    public IReadOnlyList<string>? Flags { get; init; }
    public string? ListenerPath { get; init; }
    public string? ListenerMetadata { get; init; }
    public IReadOnlyList<ProfileRule>? Syscalls { get; init; }

    /// <exception cref="JsonException">The text is not a valid profile; the message names the field.</exception>
    public static SeccompProfile Parse(string json) =>
        JsonSerializer.Deserialize(json, RuntimeJson.Default.SeccompProfile) ?? throw new JsonException("the profile is null");

    /// <summary>Returns the filter for a container with these capabilities.</summary>
    [SupportedOSPlatform("linux")]
    public SeccompConfig For(IReadOnlyList<string> capabilities, Version kernel) => new()
    {
        DefaultAction = DefaultAction,
        DefaultErrnoRet = DefaultErrnoRet,
        Architectures = [.. Architectures ?? [], .. (ArchMap ?? []).Where(m => m.Architecture == Native).SelectMany(m => (m.SubArchitectures ?? []).Prepend(Native))],
        Flags = Flags ?? [],
        ListenerPath = ListenerPath,
        ListenerMetadata = ListenerMetadata,
        Syscalls = [.. (Syscalls ?? []).Where(r => r.Includes?.IsMetBy(capabilities, kernel, Architecture) != false && r.Excludes?.IsTouchedBy(capabilities, kernel, Architecture) != true).Select(r => r.ToRule())],
    };
}

public sealed record ProfileArchitecture
{
    public string Architecture { get; set; } = "";
    public IReadOnlyList<string>? SubArchitectures { get; init; }
}

public sealed record ProfileRule
{
    public string? Name { get; init; }
    public IReadOnlyList<string>? Names { get; init; }
    public string Action { get; set; } = "";
    public uint? ErrnoRet { get; init; }
    public IReadOnlyList<SeccompArgument>? Args { get; init; }
    public ProfileCondition? Includes { get; init; }
    public ProfileCondition? Excludes { get; init; }

    internal SeccompRule ToRule() => new() { Names = Name is null ? Names ?? [] : [.. Names ?? [], Name], Action = Action, ErrnoRet = ErrnoRet, Args = Args ?? [] };
}

/// <summary>The conditions of a rule. Empty fields have no effect.</summary>
public sealed record ProfileCondition
{
    public IReadOnlyList<string>? Caps { get; init; }
    public IReadOnlyList<string>? Arches { get; init; }

    /// <summary>The oldest kernel to which the rule applies, such as "4.8".</summary>
    public string? MinKernel { get; init; }

    internal bool IsMetBy(IReadOnlyList<string> capabilities, Version kernel, string architecture) =>
        (Caps ?? []).All(capabilities.Contains) && (Arches is null or { Count: 0 } || Arches.Contains(architecture)) && (MinKernel is null || IsReached(kernel));

    internal bool IsTouchedBy(IReadOnlyList<string> capabilities, Version kernel, string architecture) =>
        (Caps ?? []).Any(capabilities.Contains) || Arches?.Contains(architecture) == true || (MinKernel is not null && IsReached(kernel));

    private bool IsReached(Version kernel) =>
        Version.TryParse(MinKernel, out var least) ? kernel >= least : throw new JsonException(
            $"minKernel: \"{MinKernel}\" is not a version; expected one such as 4.8");
}
