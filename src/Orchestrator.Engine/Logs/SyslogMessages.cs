using System.Runtime.CompilerServices;
using System.Text;
using Serilog.Events;
using Serilog.Parsing;
using Serilog.Sinks.Syslog;

namespace Orchestrator.Engine.Logs;

/// <summary>Turns the lines of containers into messages of syslog.</summary>
internal static class SyslogMessages
{
    // A longer line becomes several messages, as with Docker. Each one then fits into a datagram.
    private const int MaxCharacters = 16 << 10;

    private static readonly ConditionalWeakTable<LogDriver, SyslogFormatterBase> Formatters = [];

    public static IEnumerable<string> Of(ForwardedLine line)
    {
        var (driver, entry) = (line.Log.Driver, line.Entry);
        var formatter = Formatters.GetValue(driver, CreateFormatter);
        var time = DateTimeOffset.UnixEpoch.AddTicks(entry.TimeNs / TimeSpan.NanosecondsPerTick).ToLocalTime();
        var level = entry.Stderr ? LogEventLevel.Error : LogEventLevel.Information;
        // The daemon behind a socket of the machine adds the time and the host itself, and would take ours for text.
        string Format(string text) => driver.Receiver.Address.Host.Length == 0
            ? $"<{formatter.CalculatePriority(level)}>{driver.Tag}: {text}"
            : formatter.FormatMessage(new LogEvent(time, level, null, new MessageTemplate([new TextToken(text)]), []));
        var whole = Encoding.UTF8.GetString(entry.Text.Span);
        return whole.Length <= MaxCharacters ? [Format(whole)]
            : whole.Chunk(MaxCharacters).Select(part => Format(new string(part)));
    }

    private static SyslogFormatterBase CreateFormatter(LogDriver driver) => driver.IsRfc3164
        ? new Rfc3164Formatter((Facility)driver.Facility, driver.Tag)
        : new Rfc5424Formatter((Facility)driver.Facility, driver.Tag);
}
