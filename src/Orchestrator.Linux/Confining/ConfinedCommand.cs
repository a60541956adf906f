using System.Runtime.InteropServices;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Linux.Confining;

/// <summary>A program that runs without privileges, because strangers can reach it.</summary>
/// <param name="Program">The path of the program.</param>
/// <param name="Arguments">All arguments, beginning with the name of the program.</param>
/// <param name="User">Its user and group id. A caller without root keeps its own.</param>
public sealed record ConfinedCommand(string Program, IReadOnlyList<string> Arguments, uint User)
{
    /// <summary>All variables of the process, as NAME=value.</summary>
    public IReadOnlyList<string> Variables { get; init; } = [];

    public string Directory { get; init; } = "/";

    /// <summary>The descriptors by their numbers in the process. Without an entry, the input is empty, and the two
    /// outputs are those of the caller.</summary>
    public IReadOnlyDictionary<int, SafeHandle> Descriptors { get; init; } = new Dictionary<int, SafeHandle>();

    /// <summary>If true, the process may open ports below 1024.</summary>
    public bool OpensPorts { get; init; }

    /// <summary>If true, the caller opens the program, so that the user need not reach its directory. A script cannot
    /// run in this way.</summary>
    public bool IsOpenedFirst { get; init; }

    /// <summary>The cgroup that the process joins, or null if it stays in that of the caller.</summary>
    public (CgroupLayout Layout, string Path)? Cgroup { get; init; }

    /// <summary>If true, the process gives way to the caller when processors or memory are short.</summary>
    public bool GivesWay { get; init; }

    /// <summary>If set, the program and the directory are paths in the root of the process.</summary>
    public Isolation? Isolation { get; init; }
}
