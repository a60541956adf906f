namespace Orchestrator.Compose.Services;

/// <summary>A build while its keys are being read.</summary>
internal sealed record BuildDraft(ServiceBuild Build, StackDraft Stack);
