namespace Orchestrator.Oci.Registry;

/// <summary>A connection to a mirror. It fails quickly, because the next mirror or the registry itself has the same
/// images.</summary>
internal sealed class MirrorConnection(RegistryMirror mirror, RegistryOptions options) : IDisposable
{
    // A failed mirror is not used for this time. Otherwise, each layer of an image would wait for its timeout again.
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(30);

    private readonly RegistryConnection _connection = new(
        options with
        {
            AttemptsMax = 1,
            SparesPulls = false,
            ConnectTimeout = Shorter(options.ConnectTimeout, 3),
            IdleTimeout = Shorter(options.IdleTimeout, 10),
        }, mirror.Address.Server);

    private long _pausedUntil;

    public bool IsFor(ImageReference image) =>
        image.Registry == mirror.Registry && options.Time.GetUtcNow().Ticks >= Volatile.Read(ref _pausedUntil);

    /// <exception cref="RegistryException">The mirror failed, or does not have the image.</exception>
    public async Task<T> PullAsync<T>(ImageReference image, Func<RegistryConnection, ImageReference, Task<T>> pull)
    {
        try
        {
            return await pull(_connection, mirror.NameOf(image));
        }
        catch (RegistryException e) when (e.IsTransient)
        {
            Volatile.Write(ref _pausedUntil, (options.Time.GetUtcNow() + s_pause).Ticks);
            throw;
        }
    }

    public void Dispose() => _connection.Dispose();

    private static TimeSpan Shorter(TimeSpan time, int seconds) =>
        time.TotalSeconds < seconds ? time : TimeSpan.FromSeconds(seconds);
}
