using Orchestrator.Bench.Cluster;
using Orchestrator.Bench.History;
using Orchestrator.Bench.Network;
using Orchestrator.Bench.Peers;
using Orchestrator.Bench.Scale;
using Orchestrator.Bench.Store;

if (args is ["store", ..])
    return await StoreBench.RunAsync(Numbers(args, "--clients", "1,16,64,256"), seconds: Number(args, "--seconds", 3), runs: Number(args, "--runs", 3));
if (args is ["scale", ..])
    return new ScaleBench(Number(args, "--nodes", 5000)).Run(Number(args, "--containers", 1_000_000));
if (args is ["cluster", ..])
    return await ClusterBench.RunAsync(Number(args, "--nodes", 1000), Numbers(args, "--replicas", "2000,20000"));
if (args is ["history", var orcd, var browserProgram, var directory])
{
    await PageBench.RunAsync(orcd, browserProgram);
    await StorageBench.RunAsync(Directory.CreateDirectory($"{directory}/metrics"));
    SearchBench.Run(Directory.CreateDirectory($"{directory}/logs"));
    return 0;
}
if (args is ["peers", .. var words])
    return await PeerProbe.RunAsync(words);
if (args is ["network", ..])
    return await NetworkBench.RunAsync(Numbers(args, "--services", "10,1000"), backends: Number(args, "--backends", 5), changes: Number(args, "--changes", 300));
Console.Error.WriteLine("usage: Orchestrator.Bench store [--clients N,N] [--seconds N] [--runs N]");
Console.Error.WriteLine("       Orchestrator.Bench scale [--nodes N] [--containers N]");
Console.Error.WriteLine("       Orchestrator.Bench cluster [--nodes N] [--replicas N,N]");
Console.Error.WriteLine("       Orchestrator.Bench network [--services N,N] [--backends N] [--changes N]");
Console.Error.WriteLine("       Orchestrator.Bench history ORCD BROWSER-PROGRAM DIRECTORY");
return 2;

static int[] Numbers(string[] args, string option, string otherwise) =>
    [.. (Value(args, option) ?? otherwise).Split(',').Select(n => int.Parse(n, System.Globalization.CultureInfo.InvariantCulture))];

static int Number(string[] args, string option, int otherwise) =>
    Value(args, option) is { } value ? int.Parse(value, System.Globalization.CultureInfo.InvariantCulture) : otherwise;

static string? Value(string[] args, string option) =>
    Array.IndexOf(args, option) is >= 0 and var at && at + 1 < args.Length ? args[at + 1] : null;
