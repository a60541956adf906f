using System.Globalization;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Volumes;

namespace Orchestrator.Engine.Building.Copying;

/// <summary>Reads the value of `--chown` as BuildKit does. A number is also the id of the group. An unknown user means
/// root, and an unknown group means that of the user.</summary>
internal static class CopyOwner
{
    public static (uint Uid, uint Gid) Resolve(string owner, LayerView image, Action<string> warn)
    {
        var parts = owner.Split(':', 2);
        var user = Number(parts[0]) is { } id ? (Uid: id, Gid: id) : Find(parts[0], image) ?? Unknown();
        if (parts is not [_, { Length: > 0 } group])
            return user;
        if ((Number(group) ?? Find($"0:{group}", image)?.Gid) is { } gid)
            return (user.Uid, gid);
        warn($"the image has no group \"{group}\" in /etc/group, so the files get the group {user.Gid}");
        return user;

        (uint Uid, uint Gid) Unknown()
        {
            warn($"the image has no user \"{parts[0]}\" in /etc/passwd, so the files belong to root");
            return (0, 0);
        }
    }

    private static uint? Number(string name) => name is "root" or "" ? 0
        : uint.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : null;

    private static (uint Uid, uint Gid)? Find(string name, LayerView image)
    {
        try
        {
            var user = ImageUser.Resolve(name, image.ReadText("/etc/passwd"), image.ReadText("/etc/group"));
            return (user.Uid, user.Gid);
        }
        catch (ContainerException)
        {
            return null;
        }
    }
}
