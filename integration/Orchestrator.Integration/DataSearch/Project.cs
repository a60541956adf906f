namespace Orchestrator.Integration.DataSearch;

/// <summary>The compose file on the laptop, with a writer for each kind of data.</summary>
internal sealed class Project(Lab lab, Client orc, IReadOnlyList<DataKind> kinds)
{
    public const string Stack = "s";

    private readonly int[] _renamings = new int[Enum.GetValues<DataKind>().Length];
    private int _edition, _files;

    public static bool HasStandby(DataKind data) => data is DataKind.Automatic or DataKind.Manual;

    public static string NameOf(DataKind data) => data.ToString().ToLowerInvariant();

    public static bool IsPath(DataKind data) => data is DataKind.Directory or DataKind.Device;

    public string VolumeOf(DataKind data) =>
        IsPath(data) ? $"{lab.Laptop}/{NameOf(data)}" : $"{Stack}_{NameOf(data)}";

    public string ServiceOf(DataKind data) => $"{NameOf(data)}{_renamings[(int)data]}";

    public void Rename(DataKind data) => Interlocked.Increment(ref _renamings[(int)data]);

    /// <summary>Changes all services, so that the next apply replaces their replicas.</summary>
    public void Edit() => Interlocked.Increment(ref _edition);

    public async Task<CommandResult> ApplyAsync()
    {
        // Two applies can overlap, so each has its own file.
        var file = $"compose-{Interlocked.Increment(ref _files)}.yaml";
        await File.WriteAllTextAsync(Path.Combine(lab.Laptop, file), $"""
            name: {Stack}
            services:
            {string.Join('\n', kinds.Select(Service))}
            volumes:
            {string.Join('\n', kinds.Select(Volume))}
            """);
        return await orc.RunAsync("apply", "-f", file, "--detach");
    }

    private string Service(DataKind data) => $$"""
          {{ServiceOf(data)}}:
            image: {{Lab.Registry}}/busybox:1
            command: [sh, /journal/writer, {{data}}]
            environment: {EDITION: "{{_edition}}"}
            stop_grace_period: 1s
            {{(HasStandby(data) ? "x-orc-fence-after: 10s" : "")}}
            volumes:
              - {{(data == DataKind.Directory ? "./" : "")}}{{NameOf(data)}}:/data
              - {{Journal.Volume}}
        """;

    private string Volume(DataKind data) => data switch
    {
        DataKind.Automatic => $"  automatic: {{x-orc-standby: {{max_loss: {Judge.MaxLossMs}ms}} }}",
        DataKind.Manual => "  manual: {x-orc-standby: true}",
        DataKind.Plain => "  plain: {}",
        DataKind.Device => $"  device: {{driver_opts: {{type: none, o: bind, device: {VolumeOf(data)}}} }}",
        _ => "",
    };
}
