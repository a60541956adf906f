namespace Orchestrator.Model.Planning;

/// <summary>Why a service would wait after a departure, and what a user can do against that beforehand.</summary>
internal sealed record WaitCause(string Reason, string Remedy);
