namespace Orchestrator.Oci;

public enum LayerCompression
{
    Gzip,

    /// <summary>Faster than gzip, with smaller layers. Docker supports it since version 23.</summary>
    Zstd,
    None,
}
