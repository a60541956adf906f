namespace Orchestrator.Oci.Registry;

/// <summary>A credential helper is missing or has failed. The message may contain the helper's own words.</summary>
public sealed class CredentialProgramException(string message) : Exception(message);
