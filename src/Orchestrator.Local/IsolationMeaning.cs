using Orchestrator.Engine.Containers;
using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>Translates levels of isolation between the messages and the engine, which have the same numbers.</summary>
internal static class IsolationMeaning
{
    /// <summary>An unknown level keeps its number, so that the engine refuses it.</summary>
    public static IsolationLevel ForEngine(this Isolation level) => (IsolationLevel)level;

    public static IReadOnlyList<IsolationTrial> TrialsOf(ContainerEngine engine) =>
    [
        .. engine.Trials.Obstacles.Select(t => new IsolationTrial { Level = (Isolation)t.Key, Obstacle = t.Value })
            .OrderBy(trial => trial.Level),
    ];
}
