namespace Orchestrator.Integration.DataSearch;

/// <summary>Describes which edit a person makes to which data, and by which way it reaches the cluster.</summary>
/// <param name="RestartsServer">True if the server loses its power between an advised command and the change.</param>
internal sealed record EditStep(Edit Edit, DataKind Data, Way Way, bool RestartsServer);
