using System.Net;
using CsCheck;
using Orchestrator.Agent.Egress;
using Orchestrator.Agent.Endpoints;
using Xunit;

namespace Orchestrator.Tests.Agent.Egress;

public sealed class DnsAnswerTests
{
    private static readonly IPAddress[] s_addresses = [IPAddress.Parse("192.0.2.7"), IPAddress.Parse("2001:db8::7")];

    private static readonly byte[] s_answer =
        OutsideNames.WithAlias(DnsMessage.ParseQuery(DnsMessage.Query(1, "A.test", DnsMessage.TypeAny))!, s_addresses);

    [Fact]
    public void Only_the_addresses_behind_the_name_count()
    {
        Assert.Equal(s_addresses, DnsAnswer.Read(s_answer, "a.test").Addresses);
        Assert.Equal(60u, DnsAnswer.Read(s_answer, "a.test").TtlSeconds);
        Assert.Empty(DnsAnswer.Read(s_answer, "b.test").Addresses);
    }

    [Fact]
    public void A_damaged_answer_has_no_more_addresses_than_the_whole_one()
    {
        var value = Gen.Select(Gen.Bool, Gen.Byte, (isPointer, any) => isPointer ? (byte)0xC0 : (byte)(any % 70));
        var changes = Gen.Select(Gen.Int[0, s_answer.Length - 1], value).Array[0, 6];
        Gen.Select(changes, Gen.Int[0, 2 * s_answer.Length]).Seeded().Sample((damage, length) =>
        {
            var message = s_answer.ToArray();
            foreach (var (at, changed) in damage)
                message[at] = changed;
            Assert.InRange(DnsAnswer.Read([.. message.Take(length)], "a.test").Addresses.Count, 0, 2);
        }, iter: 20_000);
    }
}
