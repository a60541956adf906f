using Orchestrator.Oci.Runtime;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Orchestrator.Engine.Containers;

/// <summary>Reads a file of the Container Device Interface, in YAML or JSON.</summary>
internal static class CdiFile
{
    private const long MaxBytes = 4 << 20;

    private static readonly string[] Stages =
        ["prestart", "createRuntime", "createContainer", "startContainer", "poststart", "poststop"];

    /// <exception cref="ContainerException">The file is invalid.</exception>
    public static List<CdiDevice> Read(string path)
    {
        try
        {
            if (new FileInfo(path).Length > MaxBytes)
                throw new IOException($"it has more than {MaxBytes} bytes");
            var stream = new YamlStream();
            stream.Load(new StringReader(File.ReadAllText(path)));
            var file = stream.Documents.FirstOrDefault()?.RootNode ?? throw new IOException("it is empty");
            var (kind, common) = (Need(file, "kind"), ReadEdits(file));
            return [.. Items(file, "devices").Select(device =>
                new CdiDevice($"{kind}={Need(device, "name")}", ReadEdits(device), common))];
        }
        catch (YamlException e)
        {
            throw new ContainerException($"{path}:{e.Start.Line}: {e.Message}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            throw new ContainerException($"{path}: {e.Message}", e);
        }
    }

    private static GpuAccess ReadEdits(YamlNode owner)
    {
        if (Find(owner, "containerEdits") is not YamlMappingNode edits)
            return GpuAccess.None;
        if ((Find(edits, "intelRdt") ?? Find(edits, "netDevices")) is { } other)
            throw Refuse(other, "intelRdt and netDevices are not supported");
        return new GpuAccess
        {
            Environment = Texts(edits, "env"),
            Devices = [.. Items(edits, "deviceNodes").Select(ReadDevice)],
            Mounts = [.. Items(edits, "mounts").Select(mount => new MountConfig
            {
                Source = Need(mount, "hostPath"), Destination = Need(mount, "containerPath"),
                Type = Text(mount, "type"), Options = Texts(mount, "options"),
            })],
            Hooks = [.. Items(edits, "hooks").Select(ReadHook)],
            Groups = [.. Items(edits, "additionalGids").Select(Number).Where(group => group != 0)],
        };
    }

    private static DeviceMapping ReadDevice(YamlNode node) => new DeviceMapping(
        Text(node, "hostPath") ?? Need(node, "path"), Need(node, "path"), Text(node, "permissions") ?? "rwm")
    {
        Described = Find(node, "major") is not { } major ? null : new DeviceConfig
        {
            Path = Need(node, "path"), Type = Text(node, "type") ?? "c", Major = Number(major),
            Minor = Find(node, "minor") is { } minor ? Number(minor) : 0,
            FileMode = Find(node, "fileMode") is { } mode ? Number(mode) & 0b111_111_111 : null,
            Uid = Find(node, "uid") is { } user ? Number(user) : null,
            Gid = Find(node, "gid") is { } group ? Number(group) : null,
        },
    };

    private static (string, HookConfig) ReadHook(YamlNode node) => !Stages.Contains(Need(node, "hookName"))
        ? throw Refuse(node, $"hookName: expected one of {string.Join(", ", Stages)}")
        : (Need(node, "hookName"), new HookConfig
        {
            Path = Need(node, "path"), Args = Texts(node, "args"), Env = Texts(node, "env"),
            Timeout = Find(node, "timeout") is { } timeout ? (int)Math.Min(int.MaxValue, Number(timeout)) : null,
        });

    private static YamlNode? Find(YamlNode node, string key) => node is not YamlMappingNode mapping
        ? throw Refuse(node, $"expected a mapping with {key}")
        : mapping.Children.TryGetValue(key, out var found) && found is not YamlScalarNode { Value: "" or "null" }
            ? found : null;

    private static IEnumerable<YamlNode> Items(YamlNode node, string key) => Find(node, key) is not { } found ? []
        : found as YamlSequenceNode ?? throw Refuse(found, $"{key}: expected a list");

    private static List<string> Texts(YamlNode node, string key) => [.. Items(node, key).Select(Text)];

    private static string? Text(YamlNode node, string key) => Find(node, key) is { } found ? Text(found) : null;

    private static string Text(YamlNode node) => (node as YamlScalarNode)?.Value ?? throw Refuse(node, "expected text");

    private static string Need(YamlNode node, string key) => Text(node, key) ?? throw Refuse(node, $"{key} is missing");

    private static uint Number(YamlNode node) =>
        uint.TryParse(Text(node), out var number) ? number : throw Refuse(node, "expected a number");

    private static YamlException Refuse(YamlNode node, string message) => new(node.Start, node.End, message);
}
