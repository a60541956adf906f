namespace Orchestrator.Integration.DataSearch;

/// <summary>A program that stores each upload as a file on one worker, and then as a row on another. A second stack
/// reads the files. Each service has a file with an era, which a restore sets back, and notes it in the journal.
/// </summary>
internal sealed class Gallery(Lab lab, Client orc, RestoreStory story)
{
    public const string Stack = "s", Reader = "watch";
    public const string App = "s/app", Database = "s/db", Watcher = "watch/reader";

    // A writer needs a second to stop, so that faults can hit the time before the switch.
    private const string Start = """
        note() { read -r era <"$own/era"; echo "$1 $service $era" >>/journal/lines; }
        own=$1 service=$2
        [ -e "$own/era" ] || echo 0 >"$own/era"
        trap 'note stop; sleep 1; note end; exit' TERM

        """;

    // It repeats the last upload after a start, so the rows lack at most one file at any moment.
    private const string AppScript = """
        mkdir -p /data/files
        run=$(cut -c1-8 /proc/sys/kernel/random/uuid) last=$(ls /data/files | sort -n | tail -n 1)
        while :; do
          note work
          if [ -z "$last" ] || [ "$(echo "$last" | timeout 2 nc db 5432)" = stored ]; then
            last=$((${last%-*} + 1))-$run
            : >"/data/files/$last"
          fi
          sleep 0.2 & wait $!
        done
        """;

    private const string DatabaseScript = """
        nc -ll -p 5432 -e sh -c 'read -r row && echo "$row" >>/var/lib/mysql/rows && echo stored' &
        while :; do note work; sleep 0.2 & wait $!; done
        """;

    private const string ReaderScript = "while :; do ls /seen/files >/dev/null && note work; sleep 0.5 & wait $!; done";

    public static IReadOnlyList<string> Services { get; } = [App, Database, Watcher];

    private string FilesName => story.HasPath ? $"{lab.Laptop}/files" : "s_files";

    public static string StackOf(string service) => service.Split('/')[0];

    public static string DirectoryOf(string service) => service == Database ? "/var/lib/mysql" : "/data";

    public void Install(string worker)
    {
        var directory = Machines.PathOn(lab, worker, Journal.Mount);
        foreach (var (name, script) in new[] { ("app", AppScript), ("db", DatabaseScript), ("reader", ReaderScript) })
            File.WriteAllText(Path.Combine(directory, name), Start + script);
    }

    public Task<CommandResult> ApplyAsync() => ApplyAsync(Stack, $$"""
        {{Service(App, Lab.Agents[0], story.HasPath ? "./files:/data" : "files:/data")}}
        {{Service(Database, Lab.Agents[1], "rows:/var/lib/mysql")}}
        volumes: { rows: {}{{(story.HasPath ? "" : ", files: {}")}} }
        """);

    public Task<CommandResult> ApplyReaderAsync() => ApplyAsync(Reader, $$"""
        {{Service(Watcher, Lab.Agents[0], $"notes:/data, '{FilesName}:/seen:ro'")}}
        volumes: { notes: {}{{(story.HasPath ? "" : ", s_files: { external: true }")}} }
        """);

    private async Task<CommandResult> ApplyAsync(string stack, string services)
    {
        var file = $"{stack}.yaml";
        await File.WriteAllTextAsync(Path.Combine(lab.Laptop, file), $"name: {stack}\nservices:\n{services}");
        return await orc.RunAsync("apply", "-f", file);
    }

    private static string Service(string id, string worker, string mounts) => $$"""
          {{id.Split('/')[1]}}:
            image: {{Lab.Registry}}/busybox:1
            command: [sh, /journal/{{id.Split('/')[1]}}, {{DirectoryOf(id)}}, {{id}}]
            stop_grace_period: 3s
            deploy: { placement: { constraints: [node.hostname == {{worker}}] } }
            volumes: [{{mounts}}, {{Journal.Volume}}]
        """;
}
