namespace Orchestrator.Integration.DataSearch;

/// <summary>The ways by which an edited compose file reaches the cluster.</summary>
internal enum Way
{
    Laptop,
    SecondDirectory,
    Commit,
}
