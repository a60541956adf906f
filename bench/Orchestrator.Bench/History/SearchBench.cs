using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.History;

namespace Orchestrator.Bench.History;

/// <summary>Searches 1 GB of access logs on one node for a rare text, beside grep.</summary>
internal static class SearchBench
{
    private const int Logs = 100, LogBytes = 10_000_000;
    private const string Text = "connection refused";

    public static void Run(DirectoryInfo directory)
    {
        var path = directory.FullName;
        using var archive = new LogArchive($"{path}/archive", TimeSpan.FromDays(1), 1L << 31, NullLogger.Instance);
        for (var i = 0; i < Logs; i++)
            archive.Keep(Write(directory.CreateSubdirectory($"{i}"), new(i)));
        var grep = Measure(() => Process.Start("grep", ["-riqF", $"{Text}!", path]).WaitForExit());
        var plain = Measure(() => Search(archive));
        archive.Tidy(DateTime.UtcNow, default);
        Console.WriteLine(
            $"a search through 1 GB: {plain:0.00} s, {plain / grep:0.00} of the time of grep -i; "
            + $"compressed {Measure(() => Search(archive)):0.00} s (goal 2)");
    }

    private static void Search(LogArchive archive)
    {
        if (archive.Search([], new() { Text = Text, Limit = 1000 }, default).Lines.Count != Logs)
            throw new InvalidOperationException("the search has missed lines");
    }

    private static double Measure(Action work) => Enumerable.Range(0, 3).Select(_ =>
    {
        var watch = Stopwatch.StartNew();
        work();
        return watch.Elapsed.TotalSeconds;
    }).Order().ElementAt(1);

    private static ReplicaLog Write(DirectoryInfo directory, Random random)
    {
        using var log = File.CreateText(Path.Combine(directory.FullName, "log"));
        var time = DateTime.Now.Date;
        for (var line = "Connection refused"; log.BaseStream.Position < LogBytes; line = DrawLine(random))
            log.WriteLine($"{time = time.AddTicks(random.Next(9999)):yyyy-MM-ddTHH:mm:ss.fffffff}00Z stdout F {line}");
        return new("shop", "web", directory.Name, directory.Name, directory.FullName);
    }

    private static string DrawLine(Random random) =>
        $"10.0.{random.Next(256)}.{random.Next(256)} \"GET /cart/{random.Next(99_999)} HTTP/1.1\" 200 "
        + $"{random.Next(9999)} \"Mozilla/5.0 (X11; Linux x86_64)\" request={random.GetHexString(16)}";
}
