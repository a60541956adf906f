using Orchestrator.Model.State;

namespace Orchestrator.Model.Alerts;

/// <summary>The plain text about all alerts that are due at once.</summary>
public sealed record AlertMessage(string Cluster, string Title, string Text, IReadOnlyList<Alert> Alerts)
{
    private const int ShownMost = 20, EffectsShown = 5, TitleMost = 120;

    public static AlertMessage Test(ClusterState state) =>
        Create(state, "Test message", "The cluster can reach you here. Nothing is wrong.", []);

    /// <param name="due">At least one alert.</param>
    /// <param name="current">The present problems, among which are the effects of lost machines.</param>
    public static AlertMessage Of(ClusterState state, IReadOnlyList<Alert> due, IReadOnlyList<Alert> current)
    {
        var shown = due.OrderBy(alert => alert.EndedMs > 0).Take(ShownMost).ToList();
        var title = ShortText.Line(Heading(shown[0]), TitleMost)
            + (due.Count > 1 ? $" (and {due.Count - 1} more)" : "");
        var parts = shown.Select(alert => string.Join('\n', LinesOf(alert, current)))
            .Concat(due.Count > ShownMost ? ["`orc alert ls` lists the others."] : []);
        return Create(state, title, string.Join("\n\n", parts), due);
    }

    private static AlertMessage Create(ClusterState state, string title, string text, IReadOnlyList<Alert> alerts) =>
        new(
        state.Cluster!.Id, $"[orc] {title}",
        $"{text}\n\nCluster {state.Cluster.Id} ({string.Join(", ", state.Cluster.Servers.Select(s => s.Hostname))})",
        alerts);

    private static string Heading(Alert alert) =>
        $"{(alert.EndedMs > 0 ? "Resolved" : "Problem")}: {AlertRules.Describe(alert.Finding)}";

    private static IEnumerable<string> LinesOf(Alert alert, IReadOnlyList<Alert> current)
    {
        if (alert.EndedMs > 0)
            return [Heading(alert), $"It lasted from {Date(alert.SinceMs)} to {Date(alert.EndedMs)}."];
        var effects = current.Where(a => AlertRules.IsLoss(alert.Finding) && a.CausedBy == alert.Finding.Machine)
            .ToList();
        return
        [
            Heading(alert), $"Since: {Date(alert.SinceMs)}", $"Remedy: {alert.Finding.Remedy}",
            .. effects.Take(EffectsShown).Select(effect => $"Effect: {effect.Finding.Problem}"),
            .. effects.Skip(EffectsShown).Take(1)
            .Select(_ => $"There are {effects.Count - EffectsShown} more effects."),
        ];
    }

    private static string Date(long ms) => $"{DateTimeOffset.FromUnixTimeMilliseconds(ms):u}";
}
