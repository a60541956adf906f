using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Xunit;

namespace Orchestrator.Tests.Model.Trust;

public sealed class AccessTests
{
    private const CredentialKind Agent = CredentialKind.CredentialAgent, Admin = CredentialKind.CredentialAdmin;
    private const string Old = "7F00000000000000AAAAAAAAAAAAAAAA";

    private readonly FakeCluster _cluster = new();

    private AccessRecords Access => _cluster.State.Access;

    [Fact]
    public void A_revocation_concerns_the_certificates_that_the_holder_has_now()
    {
        Assert.Equal(0UL, Access.MarkOf(Admin, "alice"));
        Assert.Null(Access.Find(Admin, "alice", Old));
        Do(Revoke(Admin, "alice"));
        var renewed = $"{Access.MarkOf(Admin, "alice"):X16}BBBBBBBBBBBBBBBB";
        Assert.True(Access.Find(Admin, "alice", Old)!.Barred);
        Assert.NotNull(Access.Find(Admin, "alice", ""));
        Assert.Null(Access.Find(Admin, "alice", renewed));
        Assert.Null(Access.Find(Admin, "alice", renewed.TrimStart('0').ToLowerInvariant()));
        Assert.Null(Access.Find(Admin, "bob", Old));
        Assert.Null(Access.Find(Agent, "alice", Old));
        Do(Revoke(Admin, "alice"));
        Assert.NotNull(Access.Find(Admin, "alice", renewed));
    }

    [Fact]
    public void A_single_certificate_is_revoked_by_its_serial_number()
    {
        Do(Revoke(CredentialKind.CredentialCertificate, AccessRecords.Normal("0a:bc")));
        Assert.NotNull(Access.Find(Admin, "alice", "ABC"));
        Assert.Null(Access.Find(Admin, "alice", "ABD"));
        Refused("hexadecimal", Revoke(CredentialKind.CredentialCertificate, "xyz"));
    }

    [Fact]
    public void A_removed_node_may_join_again_but_a_barred_one_may_not()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
        Do(Revoke(Agent, "b"));
        foreach (var id in new[] { "a", "b" })
            _cluster.Do(
                new Operation { SetNodeStatus = new() { NodeId = id, Status = NodeStatus.NodeDown } },
                new Operation { RemoveNode = new() { NodeId = id, Revoke = true } });
        Assert.False(Access.Find(Agent, "a", Old)!.Barred);
        Assert.True(Access.Find(Agent, "b", Old)!.Barred);
    }

    [Fact]
    public void Old_revocations_are_dropped_when_their_certificates_have_expired()
    {
        Do(Revoke(Admin, "alice"));
        Propose(Revoke(Admin, "bob"), days: 459);
        Assert.Equal(["alice", "bob"], Access.Revocations.Values.Select(r => r.Name));
        Propose(Revoke(Admin, "carol"), days: 461);
        Assert.Equal(["bob", "carol"], Access.Revocations.Values.Select(r => r.Name));
    }

    [Fact]
    public void Expired_tokens_make_room_and_the_number_is_limited()
    {
        Do(Token("first", expiresMs: _cluster.NowMs + 1000));
        for (var i = 1; i < AccessRules.TokensMost; i++)
            Do(Token($"{i}", expiresMs: 0));
        Refused("which is the limit", Token("more", expiresMs: 0));
        Propose(Token("more", expiresMs: 0), days: 1);
        Assert.DoesNotContain("first", Access.Tokens.Keys);
        Do(new ChangeAccess { RemoveToken = "more" });
        Refused("there is no join token more", new ChangeAccess { RemoveToken = "more" });
    }

    [Fact]
    public void A_snapshot_has_all_records()
    {
        Do(Token("t", expiresMs: 5_000_000));
        Do(new ChangeAccess { PutAdministrator = new() { Name = "alice", ExpiresMs = 7 } });
        Do(Revoke(Admin, "alice"));
        var read = ClusterState.FromSnapshot(StateSnapshot.Parser.ParseFrom(_cluster.State.ToBytes()));
        Assert.Equal(_cluster.State.Digest(), read.Digest());
        Assert.NotNull(read.Access.Find(Admin, "alice", Old));
    }

    [Fact]
    public void A_shift_of_the_clock_leaves_tokens_their_time()
    {
        _cluster.Do(new Operation { PutCluster = new() { Id = "c", FormatLevel = FormatLevel.Second } });
        Do(Token("t", expiresMs: 5_000_000));
        Do(new ChangeAccess { PutAdministrator = new() { Name = "alice", ExpiresMs = 7 } });
        Do(Revoke(Admin, "alice"));
        _cluster.Do(new Operation { ShiftTimes = new() { ByMs = 1000 } });
        Assert.Equal(5_001_000, Access.Tokens["t"].ExpiresMs);
        Assert.Equal(_cluster.NowMs + 1000, Access.Revocations.Values.Single().RevokedMs);
        Assert.Equal(_cluster.NowMs + 1000, Access.Administrators["alice"].CreatedMs);
        Assert.Equal(7, Access.Administrators["alice"].ExpiresMs);
    }

    [Theory]
    [InlineData("admin", "belongs to the contexts that servers write")]
    [InlineData("", "1 to 64 letters")]
    [InlineData("a b", "1 to 64 letters")]
    public void Names_of_administrators_are_checked(string name, string error) =>
        Refused(error, new ChangeAccess { PutAdministrator = new() { Name = name } });

    [Fact]
    public void Below_the_second_level_nothing_changes()
    {
        _cluster.Do(new Operation { PutCluster = new() { Id = "old", FormatLevel = FormatLevel.First } });
        _cluster.AddNode("a");
        foreach (var change in new[] { Token("t", 0), Revoke(Admin, "alice"), new() { RemoveToken = "t" } })
            Refused("cannot be used yet", change);
        _cluster.Do(
            new Operation { SetNodeStatus = new() { NodeId = "a", Status = NodeStatus.NodeDown } },
            new Operation { RemoveNode = new() { NodeId = "a", Revoke = true } });
        Assert.Empty(Access.Revocations);
    }

    private static ChangeAccess Revoke(CredentialKind kind, string name) =>
        new() { Revoke = new() { Kind = kind, Name = name } };

    private static ChangeAccess Token(string id, long expiresMs) => new()
    {
        AddToken = new() { Id = id, Joins = Agent, Hash = ByteString.CopyFrom(new byte[32]), ExpiresMs = expiresMs },
    };

    private void Do(ChangeAccess change) => _cluster.Do(new Operation { ChangeAccess = change });

    private void Propose(ChangeAccess change, int days)
    {
        var later = new Change
        {
            NowMs = _cluster.NowMs + days * 86_400_000L, Operations = { new Operation { ChangeAccess = change } },
        };
        Assert.Null(_cluster.Propose(later).Refusal);
    }

    private void Refused(string words, ChangeAccess change) => Assert.Contains(
        words, _cluster.Propose(new Operation { ChangeAccess = change }).Refusal.Message, StringComparison.Ordinal);
}
