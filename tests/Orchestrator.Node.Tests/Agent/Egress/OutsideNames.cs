using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Tests.Engine.Networks;

namespace Orchestrator.Tests.Agent.Egress;

/// <summary>A name server on a host of the lab. It records all questions, and answers them through an alias.</summary>
internal sealed class OutsideNames : IAsyncDisposable
{
    private readonly DnsListener _listener;

    public OutsideNames(LabHost host)
    {
        _listener = new DnsListener(
            new IPEndPoint(host.Address, 53), (_, packet, _, _) => Task.FromResult<byte[]?>(Answer(packet)),
            NullLogger.Instance);
        host.Thread.RunAsync(_listener.Open).GetAwaiter().GetResult();
    }

    public ConcurrentQueue<byte[]> Questions { get; } = [];

    public IReadOnlyList<IPAddress> Addresses { get; set; } = [];

    /// <summary>Leads from the name to "cdn." and the name, which has the addresses.</summary>
    public static byte[] WithAlias(DnsQuery query, IReadOnlyList<IPAddress> addresses)
    {
        var start = DnsMessage.Refusal(query with { HasEdns = false }, DnsCode.NoError);
        start[7] = (byte)(addresses.Count + 1);
        var records = addresses.Select(address => address.GetAddressBytes())
            .SelectMany(data => Record(start.Length + 12, data.Length == 4 ? 1 : 28, data));
        return [.. start, .. Record(12, 5, [3, .. "cdn"u8, 0xC0, 12]), .. records];
    }

    public ValueTask DisposeAsync() => _listener.DisposeAsync();

    private static byte[] Record(int nameAt, int type, byte[] data) =>
        [0xC0, (byte)nameAt, 0, (byte)type, 0, 1, 0, 0, 0, 60, 0, (byte)data.Length, .. data];

    private byte[] Answer(byte[] packet)
    {
        Questions.Enqueue(packet);
        return WithAlias(DnsMessage.ParseQuery(packet)!, Addresses);
    }
}
