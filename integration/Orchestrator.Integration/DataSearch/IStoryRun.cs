namespace Orchestrator.Integration.DataSearch;

/// <summary>Plays a story in a new lab, and judges the records after each step.</summary>
internal interface IStoryRun
{
    /// <summary>The number of the present step. The first apply is step 0.</summary>
    int StepNumber { get; }

    /// <exception cref="FindingException">The programs have broken a law.</exception>
    Task RunAsync();
}
