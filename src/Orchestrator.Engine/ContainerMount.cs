namespace Orchestrator.Engine;

/// <summary>A file, directory or volume that is mounted at a path of the container.</summary>
public abstract record ContainerMount(string Target, bool ReadOnly);
