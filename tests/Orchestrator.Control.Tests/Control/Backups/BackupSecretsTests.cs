using Orchestrator.Backups;
using Orchestrator.Control.Backups;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

public sealed class BackupSecretsTests
{
    [Fact]
    public void A_token_is_stored_with_its_key_and_ends_with_it()
    {
        var key = DataKey.Create();
        var temporary = new BackupSecrets("password", "id", "secret") { SessionToken = "token" };

        var stored = BackupSecrets.Of(new VolumeSchedule { Secrets = temporary.Seal(key, "data") }, key);

        Assert.Equal(temporary, stored);
        Assert.Equal(temporary, new BackupSecrets("", "", "").Or(stored));
        Assert.Empty(new BackupSecrets("", "other", "permanent").Or(stored).SessionToken);
    }
}
