using System.Text;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Projects;
using Orchestrator.Compose.Yaml;
using Orchestrator.Units;
using Xunit;

namespace Orchestrator.Tests.Compose;

/// <summary>
/// A compose project in memory, as if it were in /srv/shop. All .yaml files of its top directory are loaded in order.
/// </summary>
internal sealed class ComposeFiles
{
    private readonly Dictionary<string, string> _texts = new(StringComparer.Ordinal);
    private readonly List<string> _loaded = [];

    public static ComposeFiles Of(params IEnumerable<(string Path, string Text)> files)
    {
        var all = new ComposeFiles();
        foreach (var (path, text) in files)
        {
            all._texts.Add(Path.Combine("/srv/shop", path), text);
            if (path.EndsWith(".yaml", StringComparison.Ordinal) && !path.Contains('/', StringComparison.Ordinal))
                all._loaded.Add(path);
        }
        return all;
    }

    public ComposeResult Load(Func<ComposeRequest, ComposeRequest>? with = null)
    {
        var request = new ComposeRequest("/srv/shop", Open, new Dictionary<string, string>()) { Files = _loaded };
        return ComposeLoader.Load(with?.Invoke(request) ?? request);
    }

    /// <summary>Returns the project as a single file, after a check that this file gives the same stack.</summary>
    public string Resolved(Func<ComposeRequest, ComposeRequest>? with = null)
    {
        var result = Load(with);
        Assert.Empty(result.Errors);
        var text = result.Document!.ToYaml();
        var again = Of([.. _texts.Select(t => (t.Key, t.Value)).Where(t => !_loaded.Contains(Path.GetFileName(t.Key))), ("one.yaml", text)]).Load();
        Assert.Empty(again.Errors);
        Assert.Equal(result.Spec, again.Spec);
        return text;
    }

    public void Become(string expected) => Assert.Equal(expected.ReplaceLineEndings("\n"), Resolved());

    /// <summary>Returns the merged files as YAML, before they are turned into a stack.</summary>
    public string Merged()
    {
        var report = new Report("");
        var merged = new ComposeTree(Open, SystemRules.Linux.Paths, report).Read(_loaded, "/srv/shop", _ => null, []);
        Assert.Empty(report.Errors);
        return YamlWriter.Write(merged!);
    }

    private MemoryStream? Open(string path) =>
        _texts.TryGetValue(Path.Combine("/srv/shop", path), out var text) ? new MemoryStream(Encoding.UTF8.GetBytes(text)) : null;
}
