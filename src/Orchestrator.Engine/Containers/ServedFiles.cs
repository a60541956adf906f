using Orchestrator.Engine.Images;
using Orchestrator.Engine.Volumes;

namespace Orchestrator.Engine.Containers;

/// <summary>Provides a volume for an NFS server in the same way as for a container.</summary>
public sealed class ServedFiles(VolumeStore volumes, string name)
{
    private string UserId => $"the NFS server of {name}";

    /// <param name="image">Fills a new volume. It is null if the files exist.</param>
    /// <param name="user">The user of the service, or an empty text for that of the image.</param>
    /// <returns>The directory of the files.</returns>
    public string Provide(VolumeMount mount, StoredImage? image, string user)
    {
        var files = new LayerView(image?.LayerDirectories ?? []);
        var owner = ImageUser.Resolve(
            user.Length > 0 ? user : image?.Config.User ?? "", files.ReadText("/etc/passwd"),
            files.ReadText("/etc/group"), []);
        return new MountPlan(volumes, files, UserId, owner).Make([mount with { Subpath = "" }], [])[0].Source;
    }

    /// <summary>Notes that a running server has the files, so that they stay where they are.</summary>
    public void Keep(bool? inPool)
    {
        volumes.Recover(UserId, [name]);
        volumes.Use(name, UserId, inPool);
    }

    public void Release() => volumes.Leave(UserId);
}
