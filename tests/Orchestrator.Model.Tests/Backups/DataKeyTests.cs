using Google.Protobuf;
using Orchestrator.Backups;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Backups;

public sealed class DataKeyTests
{
    private readonly DataKey _key = DataKey.Create();

    [Fact]
    public void The_same_content_has_the_same_version_under_one_name_and_no_other()
    {
        var secret = Seal("pw", "1234");
        Assert.Equal(secret.Version, Seal("pw", "1234").Version);
        Assert.NotEqual(secret.Sealed, Seal("pw", "1234").Sealed);
        string[] others = [Seal("pw", "1235").Version, Seal("pw2", "1234").Version, new DataKey(DataKey.Create().ToBytes()).Seal(SecretKind.Secret, "shop", "pw", "1234"u8, false).Version];
        Assert.DoesNotContain(secret.Version, others);
    }

    [Theory]
    [InlineData("")]
    [InlineData("1234")]
    public void It_is_opened_by_the_same_key_alone_and_only_as_what_it_is(string content)
    {
        var secret = Seal("pw", content);
        Assert.Equal(content, System.Text.Encoding.UTF8.GetString(new DataKey(_key.ToBytes()).Open(secret)!));
        Assert.Null(DataKey.Create().Open(secret));
        var swapped = secret.Clone();
        swapped.Version = Seal("other", content).Version;
        Assert.Null(_key.Open(swapped));
        swapped.Sealed = ByteString.Empty;
        Assert.Null(_key.Open(swapped));
    }

    private Secret Seal(string name, string content) => _key.Seal(SecretKind.Secret, "shop", name, System.Text.Encoding.UTF8.GetBytes(content), false);
}
