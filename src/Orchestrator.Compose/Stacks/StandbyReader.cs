using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Services;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Stacks;

/// <summary>Reads <c>x-orc-standby</c> at a volume, which is true, false or a mapping.</summary>
internal static class StandbyReader
{
    private static readonly Keys<StandbyPolicy> s_keys = new("x-orc-standby")
    {
        { "max_loss", (f, p) => p.MaxLossMs = Time(f, StandbySpecs.LossMsMin, StandbySpecs.DayMs, "20s to 24h") },
        { "every", (f, p) => p.EveryMs = Time(f, StandbySpecs.EveryMsMin, StandbySpecs.EveryMsMax, "500ms to 1h") },
        { "keep", (f, p) => p.KeepMs = Time(f, StandbySpecs.KeepMsMin, StandbySpecs.KeepMsMax, "1m to 90d") },
    };

    public static void Read(Field field, VolumeSpec volume)
    {
        if (field.IsMapping)
            s_keys.Read(field, volume.Standby = new());
        else if (field.Flag() == true)
            volume.Standby = new();
    }

    private static long Time(Field field, long leastMs, long mostMs, string accepted)
    {
        var timeMs = ValueReaders.Duration(field);
        if (!(timeMs < leastMs || timeMs > mostMs))
            return timeMs ?? 0;
        field.Expected(accepted);
        return 0;
    }
}
