using Orchestrator.Model.Stacks;

namespace Orchestrator.Model.Rehearsals;

/// <summary>The moment to which <c>orc rollback --with-data</c> returns.</summary>
/// <param name="Programs">The apply that ran at that time.</param>
/// <param name="Release">The apply that has replaced it, and that has the saved data.</param>
public sealed record SavedMoment(StackApply Programs, StackApply Release)
{
    public DataSave Save => Release.Saved;

    /// <summary>Without a number, only the last release counts, and only once. Otherwise a script that rolls back after
    /// each failure would discard the writes of days.</summary>
    /// <param name="number">The apply to which the user returns, or 0.</param>
    public static (SavedMoment? Moment, string Obstacle) Choose(IReadOnlyList<StackApply> applies, int number)
    {
        var all = applies.Zip(applies.Skip(1), (programs, release) => new SavedMoment(programs, release))
            .Where(moment => moment.Save is not null).ToList();
        var last = applies.LastOrDefault(apply => !apply.Rollback && apply.User != StackHistories.RunningUser);
        var found = all.Find(moment => number > 0 ? moment.Programs.Number == number : moment.Release == last);
        if (found is not null && (number > 0 || !found.Save.IsRestored))
            return (found, "");
        var stack = applies[^1].Stack;
        var problem = found is not null ? $"stack {stack} has got the data from before its last release already"
            : $"the data of stack {stack} was not saved "
                + (number > 0 ? $"at the end of apply {number}" : "before its last release");
        var choices = all.Select(moment => $"--to {moment.Programs.Number} returns to {TimeOf(moment.Save)}");
        return (null, string.Join("; ", choices.Prepend(problem)
            .Append($"`orc cluster restore {stack} --replace --at TIME` brings a backup")));
    }

    /// <summary>Names the volumes and the time that they lose.</summary>
    public string Describe(long nowMs) =>
        $"{string.Join(", ", Save.Volumes.Select(volume => volume.Name).Distinct())}: back to {TimeOf(Save)}, without "
        + $"the changes of the last {Amount.Time(Math.Max(0, nowMs - Save.AtMs))}; the trash keeps the newer files "
        + "for a day";

    private static string TimeOf(DataSave save) => $"{DateTimeOffset.FromUnixTimeMilliseconds(save.AtMs):u}";
}
