using System.Globalization;

namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>Asks a host's shell what Docker's API does not tell about paths. A path that the user may not read, even
/// with sudo, gets no answer.</summary>
internal sealed class PathQuestions(DockerHost host)
{
    private readonly Dictionary<string, string> _real = [];

    /// <summary>Returns the paths without symbolic links.</summary>
    public Dictionary<string, string> Resolve(IReadOnlyList<string> paths)
    {
        foreach (var (path, real) in Ask("readlink -f", paths.Except(_real.Keys)))
            _real[path] = real;
        return _real.Where(pair => pair.Value.StartsWith('/')).ToDictionary();
    }

    /// <summary>Returns the bytes that copies need. Holes are filled in a copy, and small files take whole blocks.
    /// </summary>
    public Dictionary<string, long> Measure(IReadOnlyList<string> paths) => Count("du -sb", paths, 1)
        .Concat(Count("du -sk", paths, 1024)).GroupBy(size => size.Path, size => size.Bytes)
        .ToDictionary(same => same.Key, same => same.Max());

    private IEnumerable<(string Path, long Bytes)> Count(string command, IEnumerable<string> paths, int unit)
    {
        foreach (var (path, answer) in Ask(command, paths))
            if (long.TryParse(answer.Split('\t')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var count))
                yield return (path, count * unit);
    }

    // The sign at the start of each answer tells it from the greetings of a login.
    private IEnumerable<(string Path, string Answer)> Ask(string command, IEnumerable<string> paths)
    {
        var asked = paths.Where(path => path.StartsWith('/') && !path.Contains('\n')).Distinct().ToList();
        if (asked.Count == 0)
            return [];
        var script = $"""
            while IFS= read -r path; do
            found=$({command} "$path") || found=$(sudo -n {command} "$path" </dev/null) || found=;
            printf =%s "$found"; echo; done
            """;
        var answers = host.Run(script, string.Concat(asked.Select(path => $"{path}\n"))).Split('\n')
            .Where(line => line.StartsWith('=')).Select(line => line[1..]).TakeLast(asked.Count).ToList();
        return answers.Count == asked.Count ? asked.Zip(answers) : [];
    }
}
