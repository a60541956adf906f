using System.Globalization;

namespace Orchestrator.Link;

/// <summary>Holds the settings of both directions of a link. A rate of 0 means no limit.</summary>
internal sealed record Settings(
    double RoundTripMs = 0, double LossPercent = 0, double UpKbit = 0, double DownKbit = 0, double DeadUntilMs = 0)
{
    /// <param name="word">A setting such as "rtt=80".</param>
    public Settings With(string word)
    {
        var parts = word.Split('=');
        var value = double.Parse(parts[^1], CultureInfo.InvariantCulture);
        return parts[0] switch
        {
            "rtt" => this with { RoundTripMs = value },
            "loss" => this with { LossPercent = value },
            "up" => this with { UpKbit = value },
            "down" => this with { DownKbit = value },
            "drop" => this with { DeadUntilMs = Direction.NowMs + value },
            _ => throw new ArgumentException($"unknown setting {word}", nameof(word)),
        };
    }

    public Faults ForRate(double kbit) => new(RoundTripMs / 2, LossPercent / 100, kbit, DeadUntilMs);
}
