using Orchestrator.Model;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Control.Backups;

/// <summary>Reads a tar as a restore does, and writes nothing.</summary>
internal sealed class TarCheck(Stream tar)
{
    private const long StepBytes = 4 << 20;

    private readonly TarReader _reader = new(tar);

    public VolumeSum Sum { get; } = new();

    /// <summary>Reads a short part, so that the caller can limit the time and show the progress.</summary>
    /// <returns>False at the end of the tar.</returns>
    /// <exception cref="InvalidDataException">The tar is damaged.</exception>
    /// <exception cref="IOException">An entry could not be restored.</exception>
    public bool ReadOn()
    {
        for (var end = _reader.Position + StepBytes; _reader.Position < end;)
            if (_reader.DataLeft > 0)
                _reader.ReadData();
            else if (_reader.Next() is { } entry)
            {
                TreeUnpacker.PartsOf(entry.Name);
                Sum.Files++;
                Sum.Bytes += entry.Size;
            }
            else
            {
                // The last part of the encryption proves that nothing was cut off.
                _reader.DrainStream();
                return false;
            }
        return true;
    }
}
