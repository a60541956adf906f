using Orchestrator.BuildContexts;
using Orchestrator.Dockerfiles.Matching;

namespace Orchestrator.Cli.Building;

/// <summary>A directory of which only the files are read that the builder asks for. The class is thread-safe.</summary>
internal sealed class ListedContext(Func<WantedPaths, ContextSource> read)
{
    // The builder follows no longer chain of links.
    private const int LinksMax = 40;

    private readonly Lock _lock = new();

    /// <summary>Lists the files that the sources of a step can reach, also through links.</summary>
    public ContextSource List(IEnumerable<string> sources)
    {
        lock (_lock)
        {
            var wanted = new WantedPaths(sources);
            for (var round = 0; ; round++)
            {
                var source = read(wanted);
                var links = source.Files.Where(file => !file.Link.IsEmpty)
                    .Select(file => (file.Path.ToStringUtf8(), file.Link.ToStringUtf8()));
                if (round == LinksMax || wanted.Follow(links) is not { } more)
                    return source;
                wanted = more;
            }
        }
    }
}
