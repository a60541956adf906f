using Orchestrator.Outside;

namespace Orchestrator.Agent.Sources;

internal sealed record SourceOptions(string DataDirectory, string RunDirectory, string CgroupParent, string Hostname)
{
    /// <summary>Returns the addresses of the servers, beginning with one that answers.</summary>
    public required Func<IReadOnlyList<string>> Servers { get; init; }

    /// <summary>Returns the certificates of the cluster's CAs in PEM.</summary>
    public required Func<string> Authorities { get; init; }

    public string OrcDirectory { get; init; } = AppContext.BaseDirectory;

    /// <summary>The directories for git and ssh. These programs need more files, so they must be part of the system.
    /// </summary>
    public IReadOnlyList<string> SystemPath { get; init; } = ["/usr/local/bin", "/usr/bin", "/bin"];

    /// <summary>More directories for sops, which is a single file.</summary>
    public IReadOnlyList<string> OwnPath { get; init; } =
        [.. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Where(path => path.StartsWith('/'))];

    public EnvironmentProxy Proxy { get; init; } = EnvironmentProxy.Current;

    public SourceLimits Limits { get; init; } = new SourceLimits();

    public TimeProvider Time { get; init; } = TimeProvider.System;
}
