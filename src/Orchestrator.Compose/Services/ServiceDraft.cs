using Orchestrator.Compose.Fields;
using Orchestrator.Model;

namespace Orchestrator.Compose.Services;

/// <summary>
/// A service whose keys are being read. Some settings can be written at two places of the file. So this class stores
/// the values until all keys have been read. Only then can it check whether they contradict each other.
/// </summary>
internal sealed class ServiceDraft(StackDraft stack, string name)
{
    private readonly Queue<Action> _afterwards = [];

    public StackDraft Stack => stack;

    public ServiceSpec Spec { get; } = new()
    {
        Name = name,
        Replicas = 1,
        Container = new ContainerSpec(),
        Restart = new RestartPolicy { Condition = RestartCondition.Any },
    };

    public ContainerSpec Container => Spec.Container;

    /// <summary>The variables under <c>environment</c> that have no value in the file.</summary>
    public Dictionary<string, Field> UnsetVariables { get; } = new(StringComparer.Ordinal);

    /// <summary>The places of all variables under <c>environment</c>.</summary>
    public Dictionary<string, Field> VariableFields { get; } = new(StringComparer.Ordinal);

    /// <summary>The labels from the files of <c>label_file</c>. The key <c>labels</c> overrides them.</summary>
    public Dictionary<string, string> FileLabels { get; } = new(StringComparer.Ordinal);

    /// <summary>The value of <c>cpu_period</c> in microseconds.</summary>
    public int? CpuPeriod { get; set; }

    public bool HasCpuQuota { get; set; }

    public Resources Limits => Spec.Limits ??= new Resources();

    /// <summary>
    /// The first field that sets a limit or reservation outside of deploy. An error message names it if deploy sets
    /// another value.
    /// </summary>
    public Field? LimitField { get; set; }

    /// <summary>The value of pull_policy as it is written.</summary>
    public string PullPolicy { get; set; } = "";

    public int? DeployReplicas { get; set; }

    public bool DeployRestarts { get; set; }

    /// <summary>True if restart or deploy.restart_policy was written.</summary>
    public bool HasRestart { get; set; }

    /// <summary>
    /// Adds an action that runs after all keys of the service have been read. The action itself may add another one.
    /// </summary>
    public void Afterwards(Action check) => _afterwards.Enqueue(check);

    public void Finish()
    {
        while (_afterwards.TryDequeue(out var check))
            check();
    }
}
