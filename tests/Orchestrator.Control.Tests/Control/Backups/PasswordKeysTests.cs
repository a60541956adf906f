using Orchestrator.Backups;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class PasswordKeysTests
{
    private readonly PasswordKeys _keys = new PasswordKeys(capacity: 2);

    [Fact]
    public async Task Writers_and_readers_share_one_derivation()
    {
        var writers = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(() => _keys.ForWriting("one"))));

        Assert.All(writers, writer => Assert.Same(writers[0].Key, writer.Key));
        Assert.Same(writers[0].Key, _keys.ForReading("one", [.. writers[0].Salt]));
        Assert.NotEqual(writers[0].Key, _keys.ForReading("other", writers[0].Salt));
    }

    [Fact]
    public void The_salt_of_a_read_file_is_remembered_but_not_used_for_new_ones()
    {
        var salt = new byte[PasswordKeys.SaltBytes];
        var key = _keys.ForReading("one", salt);

        Assert.NotEqual(salt, _keys.ForWriting("one").Salt);
        Assert.Same(key, _keys.ForReading("one", salt));
    }

    [Fact]
    public void The_key_that_was_unused_longest_is_forgotten()
    {
        var (used, unused) = (_keys.ForWriting("one"), _keys.ForWriting("two"));
        _keys.ForWriting("one");
        _keys.ForWriting("three");

        Assert.Same(used.Key, _keys.ForWriting("one").Key);
        Assert.NotEqual(unused.Salt, _keys.ForWriting("two").Salt);
    }
}
