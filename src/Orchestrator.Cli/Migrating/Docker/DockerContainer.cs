using Orchestrator.DockerSpecs;

namespace Orchestrator.Cli.Migrating.Docker;

/// <param name="Json">The container's inspection.</param>
internal sealed record DockerContainer(DockerMachine Machine, RequestJson Json)
{
    public string Id => Json["Id"].Text;

    public string Name => Json["Name"].Text.TrimStart('/');

    /// <summary>Also true while the container is paused, or waits for its restart.</summary>
    public bool IsRunning => Json["State"]["Running"].IsTrue;

    public RequestJson Config => Json["Config"];

    public RequestJson Host => Json["HostConfig"];

    /// <summary>The inspection of the container's image. It is empty if the image is gone.</summary>
    public RequestJson Image =>
        Machine.Images.FirstOrDefault(image => image["Id"].Text == Json["Image"].Text) ?? RequestJson.Parse([]);

    public bool HasMachineName => Host["NetworkMode"].Text == "host" || Host["UTSMode"].Text == "host";

    /// <summary>The published ports. Only a container with a process shows those that Docker has really opened.
    /// </summary>
    public RequestJson Ports => Json["State"]["Status"].Text is "running" or "paused"
        ? Json["NetworkSettings"]["Ports"] : Host["PortBindings"];

    /// <summary>Returns the request for a mount in the long form, which alone has options such as a subpath.</summary>
    public RequestJson AskedMount(string target) =>
        Host["Mounts"].Items.FirstOrDefault(mount => LinuxPaths.Resolve(mount["Target"].Text, "/") == target)
        ?? RequestJson.Parse([]);

    public bool Needs(DockerContainer other) => Host["NetworkMode"].Text == $"container:{other.Id}"
        || Label("com.docker.compose.depends_on").Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Any(entry => entry.Split(':')[0] == other.Label("com.docker.compose.service"));

    public string Label(string name) => Config["Labels"].Map.GetValueOrDefault(name, "");
}
