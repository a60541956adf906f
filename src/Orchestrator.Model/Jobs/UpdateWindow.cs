namespace Orchestrator.Model.Jobs;

/// <summary>The minutes in which an automatic update may begin. They are written like the times of a job.</summary>
public static class UpdateWindow
{
    private const long MinuteMs = 60_000;

    /// <summary>Returns the reason why the text is no window, or null if it is one.</summary>
    public static string? FindError(string window)
    {
        if (window.TrimStart().StartsWith('@') || window.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)
            .Length != 5)
            return $"'{window}' is not understood; it must be minute, hour, day of month, month and day of week, such "
                + "as '* 2-4 * * sun' for Sundays from 2:00 to 4:59";
        var (schedule, error) = CronSchedule.Parse(window);
        if (schedule is null)
            return error;
        return schedule.After(0, null) is null ? $"'{window}' names a day that never comes" : null;
    }

    /// <summary>Returns the first time from <paramref name="fromMs"/> on at which the window is open.</summary>
    public static long? FindOpenMs(AutoUpdate policy, long fromMs)
    {
        if (policy.Window.Length == 0)
            return fromMs;
        var beforeMs = Math.Max(0, fromMs / MinuteMs * MinuteMs - 1);
        return CronSchedule.Parse(policy.Window).Schedule?.After(beforeMs, policy.Zone) is { } minuteMs
            ? Math.Max(fromMs, minuteMs) : null;
    }
}
