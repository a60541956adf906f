using System.CommandLine;

namespace Orchestrator.Daemon;

internal static class DockerSocketOption
{
    public static Option<string?> Create() => new("--docker-socket")
    {
        Description = "also serve the Docker API here, such as /var/run/docker.sock, unless Docker is there",
        HelpName = "PATH",
    };
}
