namespace Orchestrator.Engine.Building.Layers;

/// <summary>A piece of what a step writes.</summary>
internal sealed record StepOutput(byte[] Data, bool IsError);
