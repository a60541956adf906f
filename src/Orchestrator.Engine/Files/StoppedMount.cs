namespace Orchestrator.Engine.Files;

/// <summary>A volume or a bind mount of a container that does not run.</summary>
public sealed record StoppedMount(string Target, string Source, string Subpath, bool IsReadOnly);
