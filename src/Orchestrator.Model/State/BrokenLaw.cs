namespace Orchestrator.Model.State;

/// <summary>An invariant of the cluster's state that a change violated.</summary>
/// <param name="Law">The text of the invariant. It is the same for all objects, so that each invariant is logged
/// once.</param>
/// <param name="Details">The objects that violate the invariant.</param>
public readonly record struct BrokenLaw(string Law, string Details);
