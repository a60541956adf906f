using Google.Protobuf;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Agent.Networking;

/// <summary>
/// Saves the node's number and the assigned networks in a file. Changes are appended, because they are much smaller
/// than the whole. When the appended changes are larger than the rest, the file is written anew.
/// </summary>
internal sealed class KeptNetworks(string path)
{
    private const long ShortestRewritten = 64 * 1024;

    private long _whole = -1;
    private int _number;

    /// <returns>The node's number, and the saved assignments, which must be merged in this order. Without a file, the
    /// number is 0 and the list is empty.</returns>
    public (int Number, IReadOnlyList<Assignments> All) Load()
    {
        if (!File.Exists(path))
            return (0, []);
        using var file = File.OpenRead(path);
        var (number, all) = (0, new List<Assignments>());
        try
        {
            number = Registered.Parser.ParseDelimitedFrom(file).NodeNumber;
            while (file.Position < file.Length)
                all.Add(Assignments.Parser.ParseDelimitedFrom(file));
        }
        catch (InvalidProtocolBufferException) when (all.Count > 0)
        {
            // The last change in the file is incomplete, because the machine crashed while it was written. Skip it,
            // because the leader sends it again.
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new IOException($"{path} is damaged, and is written anew when a server answers", e);
        }
        return (number, all);
    }

    /// <param name="number">The node's number.</param>
    /// <param name="changes">The assignments since the last call, which are appended to the file.</param>
    /// <param name="assigned">All assignments so far. They replace the content of the file when it has become too
    /// long.</param>
    public void Save(int number, IReadOnlyList<Assignments> changes, AssignedNetworks assigned)
    {
        if (_whole < 0 || number != _number || changes.Any(c => c.Whole) || !File.Exists(path)
            || new FileInfo(path).Length > Math.Max(2 * _whole, ShortestRewritten))
        {
            Rewrite(number, assigned);
            return;
        }
        using var file = new FileStream(path, FileMode.Append);
        foreach (var change in changes)
            AssignedNetworks.PartOf(change).WriteDelimitedTo(file);
    }

    /// <summary>
    /// Makes the next <see cref="Save"/> write the whole file, and not only append its changes. Call this if earlier
    /// changes could not be applied, and so were not saved. Later changes depend on them.
    /// </summary>
    public void NoteMissed() => _whole = -1;

    private void Rewrite(int number, AssignedNetworks assigned)
    {
        using var content = new MemoryStream();
        new Registered { NodeNumber = number }.WriteDelimitedTo(content);
        assigned.ToWhole().WriteDelimitedTo(content);
        (_whole, _number) = (content.Length, number);
        AtomicFile.Write(path, content.GetBuffer().AsSpan(0, (int)content.Length));
    }
}
