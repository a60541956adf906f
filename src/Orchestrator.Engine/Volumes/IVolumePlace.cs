namespace Orchestrator.Engine.Volumes;

/// <summary>A place for the files of a volume: a directory of the user, or one of the agent, which may be in the pool.
/// Each place receives new files beside the present ones, and replaces these only when the cluster has decided.
/// </summary>
internal interface IVolumePlace
{
    /// <summary>Lets <paramref name="fill"/> write a directory, and keeps it as the arrival. It is on the disk
    /// afterwards.</summary>
    Task<T> TakeAsync<T>(string name, string arrival, Func<string, Task<T>> fill);

    /// <summary>Makes the arrival the volume, unless that was done before.</summary>
    /// <exception cref="ContainerException">The data is not on this machine.</exception>
    void Settle(string name, string arrival);

    /// <summary>Deletes an arrival that the cluster will not use.</summary>
    void Decline(string name, string arrival);
}
