using Orchestrator.Oci;
using Orchestrator.Oci.Sharing;
using Xunit;

namespace Orchestrator.Tests.Oci.Sharing;

public sealed class BlobTicketTests
{
    private static readonly byte[] s_key = [.. Enumerable.Range(0, BlobTicket.KeySize).Select(i => (byte)i)];
    private static readonly Digest s_blob = Digest.Of("layer"u8), s_other = Digest.Of("other"u8);

    private readonly string _ticket = BlobTicket.Make(s_key, "node-1", s_blob, 1000);

    [Theory]
    [InlineData(1000, true)]
    [InlineData(1001, false)]
    public void A_ticket_ends_at_its_time(long nowMs, bool isValid) =>
        Assert.Equal(isValid, BlobTicket.IsValid(s_key, _ticket, s_blob, nowMs));

    [Fact]
    public void A_ticket_is_for_one_blob_and_one_key()
    {
        Assert.False(BlobTicket.IsValid(s_key, _ticket, s_other, 0));
        Assert.False(BlobTicket.IsValid([.. s_key.Reverse()], _ticket, s_blob, 0));
    }

    [Fact]
    public void A_changed_ticket_is_refused()
    {
        var (later, other) = (_ticket.Replace("1000", "9000", StringComparison.Ordinal),
            _ticket.Replace("node-1", "node-2", StringComparison.Ordinal));

        Assert.False(BlobTicket.IsValid(s_key, later, s_blob, 0));
        Assert.False(BlobTicket.IsValid(s_key, other, s_blob, 0));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("1000.node-1")]
    [InlineData("-1.node-1.x")]
    [InlineData("1000.node-1.x.y")]
    public void Other_text_is_refused(string? text) => Assert.False(BlobTicket.IsValid(s_key, text, s_blob, 0));
}
