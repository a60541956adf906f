using Orchestrator.Execution;

/// <summary>.NET runs this before the Main of an orcd whose DOTNET_STARTUP_HOOKS names this library. Each start of a
/// loop then adds a line to the file "starts" beside it, and a file "NAME.fault" there ends that loop with an error.
/// </summary>
internal static class StartupHook
{
    private static readonly string Place = Path.GetDirectoryName(typeof(StartupHook).Assembly.Location)!;
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);
    private static readonly Lock Writing = new Lock();

    public static void Initialize() => Supervisor.UsualStart = StartAsync;

    private static async Task StartAsync(BackgroundLoop loop, CancellationToken stop)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var real = loop.Run(ending.Token);
        lock (Writing)
            File.AppendAllLines(Path.Combine(Place, "starts"), [loop.IsVital ? $"vital {loop.Name}" : loop.Name]);
        var first = await Task.WhenAny(real, FailOnRequestAsync(loop.Name, ending.Token));
        await ending.CancelAsync();
        await real.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    private static async Task FailOnRequestAsync(string name, CancellationToken stop)
    {
        var request = Path.Combine(Place, $"{name}.fault");
        while (!File.Exists(request))
            await Task.Delay(Period, stop);
        File.Delete(request);
        throw new InvalidDataException("planted");
    }
}
