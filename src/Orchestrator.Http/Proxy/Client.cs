using System.Net;
using System.Net.Sockets;
using Orchestrator.Http.Messages;
using Orchestrator.Linux;

namespace Orchestrator.Http.Proxy;

/// <summary>A client's connection, with a time limit for its next action.</summary>
internal sealed class Client : IDisposable
{
    private const long Never = long.MaxValue;

    private readonly LoopSocket _connection;
    private long _deadline = Never;
    private volatile bool _isWriting;
    private BackendConnection? _waitingFor;

    public Client(LoopSocket connection, IPAddress? address)
    {
        (_connection, Address) = (connection, address);
        Stream = Raw = new SocketStream(_connection);
    }

    /// <summary>
    /// The client's address. If a trusted proxy uses the PROXY protocol, this is the address that it reports.
    /// </summary>
    public IPAddress? Address { get; set; }

    public SocketStream Raw { get; }

    /// <summary>The decrypted stream from and to the client.</summary>
    public Stream Stream { get; set; }

    public bool IsTls => Stream != Raw;

    /// <summary>True if the client was too slow. From now on, reads return the end of the stream.</summary>
    public bool IsLate { get; private set; }

    /// <summary>
    /// The client has had no open request since this time, by <see cref="Environment.TickCount64"/>. The value is 0
    /// while a request is open.
    /// </summary>
    public long IdleSince { get; set; }

    /// <summary>True if the connection will be closed after its open requests.</summary>
    public bool IsEnding { get; private set; }

    /// <summary>
    /// Is called once when the connection must end after its open requests. With HTTP/2, this tells the client to begin
    /// no new requests.
    /// </summary>
    public Action? Ending { get; set; }

    /// <summary>Checks the time limits of HTTP/2 streams. <see cref="Check"/> calls it with the time.</summary>
    public Action<long>? Checking { get; set; }

    /// <summary>True if the client has closed its side of the connection, even if some data is unread.</summary>
    public bool HasLeft => _connection.HasPeerEnded();

    public ValueTask<int> ReadAsync(Memory<byte> buffer) => IsTls ? Stream.ReadAsync(buffer) : Raw.ReadAsync(buffer);

    public ValueTask WriteAsync(ReadOnlyMemory<byte> data) => IsTls ? Stream.WriteAsync(data) : Raw.WriteAsync(data);

    /// <inheritdoc cref="LoopSocket.BatchNextWrite"/>
    public void BatchNextWrite() => _connection.BatchNextWrite();

    /// <summary>Sets the time limit within which the client must send its next data.</summary>
    public void Expect(TimeSpan within)
    {
        _isWriting = false;
        Volatile.Write(ref _deadline, Environment.TickCount64 + (long)within.TotalMilliseconds);
    }

    /// <summary>Sets the time limit within which the client must read the data that is being sent.</summary>
    public void ExpectWriting(TimeSpan within)
    {
        Expect(within);
        _isWriting = true;
    }

    public void ExpectNothing() => Volatile.Write(ref _deadline, Never);

    /// <summary>Closes the connection to the replica if the client disconnects before <see cref="StopWaiting"/> is
    /// called.</summary>
    public void WaitFor(BackendConnection connection) => Volatile.Write(ref _waitingFor, connection);

    /// <returns>False if the client has disconnected since <see cref="WaitFor"/> was called. The connection to the
    /// replica is closed then.</returns>
    public bool StopWaiting() => Interlocked.Exchange(ref _waitingFor, null) is not null;

    /// <summary>
    /// Ends the connection if the client has exceeded its time limit. If the client has disconnected while it waited
    /// for a response, closes the connection to the replica. A timer calls this regularly.
    /// </summary>
    public void Check(long now)
    {
        Checking?.Invoke(now);
        if (now > Volatile.Read(ref _deadline))
            EndReading();
        else if (Volatile.Read(ref _waitingFor) is not null && _connection.HasPeerEnded())
            Interlocked.Exchange(ref _waitingFor, null)?.Close();
    }

    /// <summary>Closes the connection as soon as it has no open request.</summary>
    /// <param name="idleBefore">A connection that became idle after this time may still begin a request.</param>
    public void EndSoon(long idleBefore)
    {
        IsEnding = true;
        if (IdleSince is > 0 and var since && since <= idleBefore)
            EndReading();
        else if (Ending is { } ending)
        {
            Ending = null;
            ending();
        }
    }

    /// <summary>Ends all reads, even one that is running. A response can still be written.</summary>
    public void EndReading()
    {
        // Closing only the reading side does not interrupt a running write. If this was done before, a client that
        // continues to send is not stopped either. In both cases, close the whole connection.
        if (IsLate || _isWriting)
            Dispose();
        IsLate = true;
        _connection.Shutdown(SocketShutdown.Receive);
    }

    /// <summary>Tells the client that no more data follows. The client can still send.</summary>
    public void EndWriting() => _connection.Shutdown(SocketShutdown.Send);

    /// <summary>Discards what the client still sends. If unread data is left when a connection is closed, the client
    /// may lose the response.</summary>
    public async ValueTask LingerAsync()
    {
        Expect(TimeSpan.FromSeconds(5));
        EndWriting();
        var buffer = new byte[16 << 10];
        while (await ReadAsync(buffer) > 0)
        {
            // The loop only discards the data.
        }
    }

    public void Dispose() => _connection.Dispose();
}
