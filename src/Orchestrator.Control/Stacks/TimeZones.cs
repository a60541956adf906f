using System.Security;
using Orchestrator.Control.Calls;
using Orchestrator.Model;

namespace Orchestrator.Control.Stacks;

/// <summary>
/// Adds the rules of time zones to specs. So all servers compute the same times for scheduled jobs, even if their time
/// zone files differ.
/// </summary>
internal static class TimeZones
{
    private const int StepDays = 7;

    private static readonly DateTime s_first = new(2025, 1, 1, 0, 0, 0, DateTimeKind.Utc), s_last = s_first.AddYears(50);

    /// <summary>Adds the rules to <paramref name="spec"/>.</summary>
    /// <exception cref="Grpc.Core.RpcException">This server does not know a time zone.</exception>
    public static void Resolve(StackSpec spec)
    {
        foreach (var service in spec.Services.Where(s => s.IsScheduled()))
            service.Job.Cron.Zone = service.Job.Cron.TimeZone is "" or "UTC" ? null : RulesOf(service.Job.Cron.TimeZone)
                ?? throw Refusals.Invalid($"service {service.Name}: x-orc-cron time_zone '{service.Job.Cron.TimeZone}' {Reason()}");
        foreach (var (name, policy) in spec.Services.Select(s => (s.Name, s.AutoUpdate)))
            policy?.Zone = policy.TimeZone is "" or "UTC" ? null : RulesOf(policy.TimeZone)
                ?? throw Refusals.Invalid($"service {name}: x-orc-update time_zone '{policy.TimeZone}' {Reason()}");
    }

    /// <summary>Returns the rules of a time zone, or null if this server does not know it.</summary>
    internal static ZoneRules? RulesOf(string name)
    {
        // The name becomes a part of a path in .NET, so it must not lead out of the directory of time zones.
        if (!name.All(c => char.IsAsciiLetterOrDigit(c) || c is '/' or '_' or '-' or '+') || name.StartsWith('/'))
            return null;
        try
        {
            return RulesOf(TimeZoneInfo.FindSystemTimeZoneById(name));
        }
        catch (Exception e) when (e is TimeZoneNotFoundException or InvalidTimeZoneException or SecurityException)
        {
            return null;
        }
    }

    private static ZoneRules RulesOf(TimeZoneInfo zone)
    {
        var rules = new ZoneRules { FirstOffsetS = OffsetAt(zone, s_first) };
        var offset = rules.FirstOffsetS;
        for (var from = s_first; from < s_last; from = from.AddDays(StepDays))
        {
            var next = OffsetAt(zone, from.AddDays(StepDays));
            if (next == offset)
                continue;
            rules.AtS.Add(new DateTimeOffset(Change(zone, from, offset)).ToUnixTimeSeconds());
            rules.OffsetsS.Add(offset = next);
        }
        return rules;
    }

    /// <summary>Finds the second at which the time zone changes its offset from UTC.</summary>
    private static DateTime Change(TimeZoneInfo zone, DateTime from, int offset)
    {
        var (before, after) = (0, StepDays * 24 * 3600);
        while (after - before > 1)
        {
            var middle = (before + after) / 2;
            (before, after) = OffsetAt(zone, from.AddSeconds(middle)) == offset ? (middle, after) : (before, middle);
        }
        return from.AddSeconds(after);
    }

    private static int OffsetAt(TimeZoneInfo zone, DateTime utc) => (int)zone.GetUtcOffset(utc).TotalSeconds;

    private static string Reason() => TimeZoneInfo.GetSystemTimeZones().Count > 1
        ? "is not known; write one such as Europe/Berlin, or leave time_zone out to use UTC"
        : "is not known, because this server has no list of time zones; install the package tzdata on all servers, or "
            + "leave time_zone out to use UTC";
}
