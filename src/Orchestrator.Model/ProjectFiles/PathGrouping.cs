using Orchestrator.Model.Specs;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Decides in which way each path of a project reaches the nodes.</summary>
public sealed class PathGrouping
{
    private readonly StackSpec _stack;
    private readonly IReadOnlyDictionary<string, LocalKind> _found;
    private readonly HashSet<string> _written;

    private PathGrouping(StackSpec stack, IReadOnlyDictionary<string, LocalKind> found)
    {
        (_stack, _found) = (stack, found);
        _written = [.. stack.Services.SelectMany(s => s.Container.Mounts).Where(m => !m.ReadOnly)
            .Select(DataPaths.Of).OfType<string>()];
    }

    /// <summary>Returns the paths to send, without their content.</summary>
    /// <param name="found">The sources of the mounts that may be sent, with their kinds on the client.</param>
    public static IReadOnlyList<OfferedPath> Of(StackSpec stack, IReadOnlyDictionary<string, LocalKind> found)
    {
        var grouping = new PathGrouping(stack, found);
        return
        [
            .. from source in found.Keys.Order(StringComparer.Ordinal)
               group source by grouping.RootOf(source) into sources
               select new OfferedPath
               {
                   Path = sources.Key, Delivery = grouping.DeliveryOf(sources.Key), Sources = { sources },
               },
        ];
    }

    // A mount within a writable directory would make that directory exist, and so prevent its filling.
    private string RootOf(string source) => DeliveryOf(source) is Delivery.ReadOnlyFile or Delivery.ReadOnlyDirectory
        ? source
        : _found.Keys.Where(path => _found[path] == LocalKind.Directory && DataPaths.IsWithin(source, path))
            .Where(ShowsWrittenFiles).MinBy(path => path.Length) ?? source;

    private Delivery DeliveryOf(string path) => _found[path] switch
    {
        LocalKind.File => _written.Contains(path) ? Delivery.WritableFile : Delivery.ReadOnlyFile,
        _ => ShowsWrittenFiles(path) ? Delivery.WritableDirectory : Delivery.ReadOnlyDirectory,
    };

    // A copy would hide the files that services write. It hides nothing from a service that mounts them itself.
    private bool ShowsWrittenFiles(string directory) =>
        _written.Where(path => _found.GetValueOrDefault(path) != LocalKind.File).Any(written =>
            DataPaths.IsWithin(directory, written) || (DataPaths.IsWithin(written, directory)
                && _stack.Services.Any(service => Mounts(service, directory) && !Mounts(service, written))));

    private static bool Mounts(ServiceSpec service, string path) =>
        service.Container.Mounts.Any(mount => DataPaths.Of(mount) == path);
}
