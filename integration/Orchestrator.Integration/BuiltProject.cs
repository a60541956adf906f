namespace Orchestrator.Integration;

/// <summary>A project on the laptop whose service serves its own files. The node agent1 builds it.</summary>
internal sealed class BuiltProject(Lab lab)
{
    public string Directory => Path.Combine(lab.Laptop, "built");

    public async Task WriteAsync(string stack, int port)
    {
        (await lab.PushAsync("built/base:1")).Succeeded();
        System.IO.Directory.CreateDirectory(Directory);
        await File.WriteAllTextAsync($"{Directory}/Dockerfile", $"""
            FROM {Lab.Registry}/built/base:1
            COPY . /www
            CMD ["httpd", "-f", "-p", "80", "-h", "/www"]
            """);
        await File.WriteAllTextAsync($"{Directory}/compose.yaml", $$"""
            name: {{stack}}
            services:
              web: {build: ., stop_signal: SIGKILL, ports: ["{{port}}:80"], deploy: {update_config: {monitor: 1ms} } }
            """);
    }

    public async Task<CommandResult> DeployAsync(string version)
    {
        await File.WriteAllTextAsync($"{Directory}/version", version);
        return await lab.OrcAsync("apply", "-f", $"{Directory}/compose.yaml", "--build-node", "agent1");
    }
}
