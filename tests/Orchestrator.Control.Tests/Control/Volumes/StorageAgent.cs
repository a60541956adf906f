using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Tests.Control.Volumes;

/// <summary>The agent's side of a session. It records the leader's requests for volumes, and answers them.</summary>
internal sealed class StorageAgent : IAsyncDisposable
{
    private static readonly ByteString EmptyTar = ByteString.CopyFrom(new byte[1024]);

    private static readonly VolumeData s_sum = new VolumeData
    {
        Sum = new VolumeSum { Files = 1, Sha256 = Convert.ToHexStringLower(SHA256.HashData(EmptyTar.Span)) },
    };

    private readonly Dispatcher.DispatcherClient _client;
    private readonly AsyncDuplexStreamingCall<AgentMessage, ServerMessage> _session;
    private readonly Channel<ServerMessage> _answers = Channel.CreateUnbounded<ServerMessage>();
    private readonly SemaphoreSlim _turn = new SemaphoreSlim(1);
    private readonly Task _reading;

    private StorageAgent(ServerChannel channel)
    {
        _client = new Dispatcher.DispatcherClient(channel);
        _session = _client.Session(cancellationToken: ServerGroup.Deadline);
        _reading = ReadAsync();
    }

    public ConcurrentQueue<VolumeCall> Calls { get; } = [];

    public ConcurrentDictionary<string, KeptSnapshot[]> Snapshots { get; } = [];

    public FoundFiles Found { get; set; } = new FoundFiles { Exist = true };

    /// <summary>The answer to a question about the node's paths. Without one, such a call fails.</summary>
    public ExaminePathsResponse? Examined { get; set; }

    public Func<VolumeCall, bool> Refuses { get; set; } = _ => false;

    /// <summary>Is awaited before the answer to each call.</summary>
    public Func<VolumeCall, Task> Gate { get; set; } = _ => Task.CompletedTask;

    public DataOrders? Orders { get; private set; }

    public static async Task<StorageAgent> RegisterAsync(ServerChannel channel, Register register)
    {
        var agent = new StorageAgent(channel);
        await agent.WriteAsync(new AgentMessage { Register = register });
        await agent._answers.Reader.ReadAsync(ServerGroup.Deadline);
        return agent;
    }

    public VolumeCall[] Got(VolumeVerb verb) => [.. Calls.Where(call => call.Verb == verb)];

    /// <summary>Returns when the leader has handled the message, as the answer to a later heartbeat shows.</summary>
    public async Task SendAsync(AgentMessage message)
    {
        await WriteAsync(message);
        await WriteAsync(new AgentMessage { Heartbeat = new Heartbeat() });
        await _answers.Reader.ReadAsync(ServerGroup.Deadline);
    }

    public async ValueTask DisposeAsync()
    {
        _session.Dispose();
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _turn.Dispose();
    }

    // The leader may ask for the holdings before the write of the registration has returned.
    private async Task WriteAsync(AgentMessage message)
    {
        await _turn.WaitAsync(ServerGroup.Deadline);
        try
        {
            await _session.RequestStream.WriteAsync(message);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task ReadAsync()
    {
        await foreach (var message in _session.ResponseStream.ReadAllAsync())
        {
            Orders = message.Data ?? Orders;
            if (message is { Registered: not null } or { HeartbeatAck: not null })
                _answers.Writer.TryWrite(message);
            if (message.TellHoldings is not null)
                await WriteAsync(new AgentMessage { Holdings = new Holdings() });
            if (message.OpenStream is { Volume: not null } open)
                _ = AnswerAsync(open.StreamId, open.Volume);
            else if (message.OpenStream is { HasEngineMethod: true } relayed)
                _ = AnswerRelayedAsync(relayed.StreamId);
        }
    }

    private async Task AnswerRelayedAsync(string streamId)
    {
        using var stream = _client.Attach();
        await stream.RequestStream.WriteAsync(new StreamChunk { Open = streamId });
        await stream.ResponseStream.MoveNext();
        if (Examined is { } answer)
            await stream.RequestStream.WriteAsync(new StreamChunk { EngineMessage = answer.ToByteString() });
        var end = new EngineCallEnd { Status = (int)(Examined is null ? StatusCode.Internal : StatusCode.OK) };
        await stream.RequestStream.WriteAsync(new StreamChunk { EngineEnd = end });
        await stream.RequestStream.CompleteAsync();
        await stream.ResponseStream.ReadAllAsync().CountAsync();
    }

    private async Task AnswerAsync(string streamId, VolumeCall call)
    {
        Calls.Enqueue(call);
        using var stream = _client.Attach();
        await stream.RequestStream.WriteAsync(new StreamChunk { Open = streamId });
        await Gate(call);
        CopyStage[] stages = [CopyStage.Prepared, CopyStage.CaughtUp, CopyStage.Paused];
        foreach (var stage in stages.Where(_ => call.JoinsMoment && !Refuses(call)))
        {
            await stream.RequestStream.WriteAsync(new StreamChunk { Volume = new VolumeData { Stage = stage } });
            await stream.ResponseStream.MoveNext();
        }
        if (call is { Verb: VolumeVerb.VolumeRead, Passes: true })
        {
            foreach (var data in new[] { new VolumeData { SizeBytes = 3 }, new VolumeData { Ready = true } })
                await stream.RequestStream.WriteAsync(new StreamChunk { Volume = data });
            await stream.ResponseStream.MoveNext();
        }
        var isReceiving = call is { Verb: VolumeVerb.VolumeWrite, FromArrival: "" };
        while (isReceiving && await stream.ResponseStream.MoveNext())
            isReceiving = stream.ResponseStream.Current.Volume is not { End: true };
        foreach (var data in Refuses(call) ? [new VolumeData { Error = "the disk fails" }] : AnswerTo(call))
            await stream.RequestStream.WriteAsync(new StreamChunk { Volume = data });
        await stream.RequestStream.WriteAsync(new StreamChunk { End = true });
        await stream.RequestStream.CompleteAsync();
        await stream.ResponseStream.ReadAllAsync().CountAsync();
    }

    private VolumeData[] AnswerTo(VolumeCall call) => call.Verb switch
    {
        VolumeVerb.VolumeListSnapshots =>
        [
            new VolumeData
            {
                History = new VolumeHistory { Snapshots = { Snapshots.GetValueOrDefault(call.Name, []) } },
            },
        ],
        VolumeVerb.VolumeIdentify => [new VolumeData { Found = Found }],
        VolumeVerb.VolumeRead =>
        [
            new VolumeData { SizeBytes = 3 }, new VolumeData { Tar = EmptyTar }, new VolumeData { End = true }, s_sum,
        ],
        VolumeVerb.VolumeKeepArrival => [new VolumeData { ReplacedId = "saved" }],
        VolumeVerb.VolumeCopy => [new VolumeData { Copied = true }],
        VolumeVerb.VolumeLocate or VolumeVerb.VolumeCheck => [new VolumeData { Place = new VolumePlace() }],
        _ => [s_sum],
    };
}
