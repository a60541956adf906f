namespace Orchestrator.DockerApi;

/// <summary>The facts about this machine that `docker info` shows.</summary>
internal sealed record HostFacts(string Hostname, string DataDirectory, TimeProvider Clock);
