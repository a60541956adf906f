using System.Text;
using Google.Protobuf;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Stacks;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Texts;

/// <summary>Loads a project that a client has sent as text. The loader gets only its files and variables.</summary>
public sealed class TextProject
{
    public const string First = "compose.yaml", Variables = ".env";

    private readonly Dictionary<string, string> _files;
    private readonly List<string> _opened = [];
    private readonly TextSurroundings _cluster;

    public TextProject(ComposeProject sent, TextSurroundings cluster)
    {
        (Sent, _cluster) = (sent, cluster);
        Directory = cluster.Home.Path.Length > 0 ? cluster.Home.Path : HomePermits.DirectoryOf(sent.Stack);
        _files = sent.Files.Prepend(KeyValuePair.Create(First, sent.Compose)).DistinctBy(file => PathOf(file.Key))
            .ToDictionary(file => PathOf(file.Key), file => file.Value);
        Loaded = ProjectHome.Move(Load(), cluster.Home);
        // A text always comes with the name of its stack, so only a different one means a second copy.
        if (Loaded.WrittenName == sent.Stack)
            Loaded.Facts.NamedBy = First;
        foreach (var secret in (Loaded.Spec?.Secrets ?? []).Where(HiddenSecrets.IsHidden))
        {
            secret.Content = ByteString.Empty;
            SecretReader.MarkAsKept(secret);
        }
    }

    public ComposeProject Sent { get; }

    /// <summary>The directory of the nodes at which the relative paths begin.</summary>
    public string Directory { get; }

    public ComposeResult Loaded { get; }

    /// <summary>The paths that the loader has asked for, as often as it has asked.</summary>
    internal IReadOnlyList<string> Opened => _opened;

    /// <summary>Returns the texts at a mounted path or below it, by their absolute paths. The compose file and its
    /// variables are no part of a directory, because a web server could serve them.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> FilesAt(ProjectPath mounted) =>
    [
        .. from file in _files
           where DataPaths.IsWithin(file.Key, mounted.Local) && TextLimits.IsName(NameOf(file.Key))
           where file.Key == mounted.Local || NameOf(file.Key) is not (First or Variables)
           select file,
    ];

    /// <summary>Returns whether the stack has files for a path that another way of applying has brought.</summary>
    public bool Borrows(ProjectPath mounted) => FilesAt(mounted).Count == 0
        && (_cluster.Home.HasCheckout || !DataPaths.IsWithin(mounted.Source, DataPaths.TextRoot))
        && _cluster.Home.Mounts.Any(known => known.Source == mounted.Source);

    internal IEnumerable<KeyValuePair<string, string>> Mounted => Loaded.ProjectPaths.SelectMany(FilesAt);

    internal bool Has(string path) => _files.ContainsKey(path);

    internal TextProject With(ComposeProject other) => new TextProject(other, _cluster);

    internal string PathOf(string name) => Path.GetFullPath(name.Replace('\0', ' '), Directory);

    internal string NameOf(string path) => Path.GetRelativePath(Directory, PathOf(path));

    internal static IReadOnlyDictionary<string, string> VariablesIn(string text) =>
        ComposeLoader.ReadVariables(Variables, _ => new MemoryStream(Encoding.UTF8.GetBytes(text))).Variables;

    private ComposeResult Load()
    {
        var environment = new Dictionary<string, string>(Sent.Environment);
        if (!VariablesIn(_files.GetValueOrDefault(PathOf(Variables), "")).ContainsKey("PWD"))
            environment.TryAdd("PWD", Directory);
        return ComposeLoader.Load(new ComposeRequest(Directory, Open, environment)
        {
            Files = [First, .. Sent.Overrides], Profiles = Sent.Profiles, StackName = Sent.Stack,
            TraefikLabels = () => _cluster.TraefikLabels, Export = _ => _cluster.Export.Value,
        });
    }

    private MemoryStream? Open(string name)
    {
        _opened.Add(PathOf(name));
        return _files.TryGetValue(PathOf(name), out var text) ? new MemoryStream(Encoding.UTF8.GetBytes(text)) : null;
    }
}
