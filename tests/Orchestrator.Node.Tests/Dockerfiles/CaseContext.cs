using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Tests.Engine.Building;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>Reads the build context of a case.</summary>
internal static class CaseContext
{
    public static TestCaller Read(DockerfileCase @case)
    {
        var caller = new TestCaller();
        if (!Directory.Exists(@case.Context))
            return caller;
        var ignored = new[] { "Dockerfile.dockerignore", ".dockerignore" }
            .Select(n => Path.Combine(@case.Context, n)).FirstOrDefault(File.Exists);
        var rules = ignored is null ? IgnoreRules.None : IgnoreRules.Parse(File.ReadAllText(ignored), ignored);
        var files = Directory.EnumerateFileSystemEntries(@case.Context, "*", SearchOption.AllDirectories);
        foreach (var path in files.Order(StringComparer.Ordinal))
        {
            var name = Path.GetRelativePath(@case.Context, path);
            if (Directory.Exists(path) && !rules.Ignores(name))
                caller.WithDirectory(name);
            else if (File.Exists(path) && !rules.Ignores(name))
                caller.With(name, File.ReadAllBytes(path));
        }
        return caller;
    }

    /// <summary>Reads a directory with its links and modes.</summary>
    public static TestCaller Read(string context, string directory = "", TestCaller? caller = null)
    {
        caller ??= new TestCaller();
        foreach (var file in new DirectoryInfo(Path.Combine(context, directory)).GetFileSystemInfos())
        {
            var name = Path.Combine(directory, file.Name);
            if (file.LinkTarget is { } target)
                caller.WithLink(name, target);
            else if (file is DirectoryInfo)
                Read(context, name, caller.WithDirectory(name, (uint)file.UnixFileMode));
            else
                caller.With(name, File.ReadAllBytes(file.FullName), (uint)file.UnixFileMode);
        }
        return caller;
    }
}
