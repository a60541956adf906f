using System.Text;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;

namespace Orchestrator.Tests.Compose;

/// <summary>The valid compose files of the manual, of manifests/ and of the goldens.</summary>
internal static class ExampleFiles
{
    private static readonly string s_goldens =
        Path.Combine(SourceTree.Root, "tests/Orchestrator.Model.Tests/Compose/Goldens");

    private static readonly Dictionary<string, string> s_environment = new()
    {
        ["FLOATING_IP"] = "10.0.0.100", ["SYSLOG_HOST"] = "logs.example.com", ["REMOTE_WRITE_URL"] = "http://p/write",
        ["TAG"] = "7.2", ["EMPTY"] = "", ["HOME"] = "/root", ["PASSED_ON"] = "yes", ["BLOG_HOST"] = "blog.example.com",
        ["BLOG_PASSWORD"] = "a", ["GRAFANA_PASSWORD"] = "b", ["POSTGRES_PASSWORD"] = "c", ["API_KEY"] = "d",
    };

    public static IReadOnlyDictionary<string, (string Text, StackSpec Spec)> All { get; } = Find()
        .Select(file => (file.Name, file.Text, Loaded: Load(file.Text, file.Directory)))
        .Where(file => file.Loaded.Spec is not null || !file.Name.StartsWith("Goldens/", StringComparison.Ordinal))
        .ToDictionary(file => file.Name, file => (file.Text, file.Loaded.Spec!));

    private static IEnumerable<(string Name, string Text, string? Directory)> Find() =>
    [
        .. Manual.Examples.Where(example => example.Language == "yaml").Select(e => ($"{e}", e.Text, (string?)null)),
        .. from directory in Directory.GetDirectories(Path.Combine(SourceTree.Root, "manifests"))
           let text = File.ReadAllText(Path.Combine(directory, "compose.yaml"))
           select ($"manifests/{Path.GetFileName(directory)}", text, directory),
        .. from file in Directory.GetFiles(s_goldens, "*.yaml")
           select ($"Goldens/{Path.GetFileName(file)}", File.ReadAllText(file), Path.Combine(s_goldens, "beside")),
    ];

    private static ComposeResult Load(string text, string? directory)
    {
        Stream? Open(string path) => path == "compose.yaml"
            ? StreamOf(text) : OpenBeside(Path.GetRelativePath("/srv/shop", path), text, directory);
        return ComposeLoader.Load("compose.yaml", "/srv/shop", Open, s_environment);
    }

    private static Stream? OpenBeside(string path, string text, string? directory)
    {
        if (directory is not null)
            return File.Exists(Path.Combine(directory, path)) ? File.OpenRead(Path.Combine(directory, path)) : null;
        if (Path.GetExtension(path) == ".htpasswd")
            return StreamOf("ops:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=");
        return text.Contains(Path.GetFileName(path), StringComparison.Ordinal) ? StreamOf("x") : null;
    }

    private static MemoryStream StreamOf(string text) => new MemoryStream(Encoding.UTF8.GetBytes(text));
}
