using Orchestrator.Backups;
using Orchestrator.Control.Secrets;
using Xunit;

namespace Orchestrator.Tests.Control.Secrets;

public sealed class UnlockKeyTests
{
    [Fact]
    public void An_unlock_key_opens_only_its_own_lock_however_it_is_typed()
    {
        var (key, unlockKey) = (DataKey.Create(), UnlockKey.Create());
        var locked = unlockKey.Lock(key);
        Assert.True(UnlockKey.TryParse($" {unlockKey.ToString().ToUpperInvariant()}\n", out var typed));

        Assert.Equal(key.Id, typed.Unlock(locked)?.Id);
        Assert.Equal(key.ToBytes(), typed.Unlock(locked)!.ToBytes());
        Assert.Null(UnlockKey.Create().Unlock(locked));
        Assert.Null(typed.Unlock([]));
        Assert.Equal(-1, locked.AsSpan().IndexOf(key.ToBytes()));
    }

    [Theory]
    [InlineData("")]
    [InlineData("ORC-1-unlock-")]
    [InlineData("ORC-1-server-aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa")]
    [InlineData("ORC-1-unlock-aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa1")]
    public void Text_that_is_not_a_key_is_not_parsed(string text) => Assert.False(UnlockKey.TryParse(text, out _));
}
