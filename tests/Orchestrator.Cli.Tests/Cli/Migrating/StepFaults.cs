namespace Orchestrator.Tests.Cli.Migrating;

/// <summary>Counts the moments before and after each call of a move, and lets one of them fail.</summary>
internal sealed class StepFaults
{
    public List<string> Passed { get; } = [];

    /// <summary>The number of the moment that fails, or 0.</summary>
    public int FailsAt { get; set; }

    /// <summary>Runs a step that changes something. Its answer can get lost, too.</summary>
    public T Change<T>(string step, Exception fault, Func<T> run)
    {
        Pass(step, fault);
        var answer = run();
        Pass($"the answer to {step}", fault);
        return answer;
    }

    public void Pass(string step, Exception fault)
    {
        Passed.Add(step);
        if (Passed.Count == FailsAt)
            throw fault;
    }
}
