namespace Orchestrator.Integration.DataSearch;

/// <summary>The programs have broken a law of the search.</summary>
internal sealed class FindingException(string message) : Exception(message);
