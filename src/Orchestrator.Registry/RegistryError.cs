namespace Orchestrator.Registry;

/// <param name="Code">A code from <see cref="ErrorCodes"/>.</param>
internal sealed record RegistryError(string Code, string Message);
