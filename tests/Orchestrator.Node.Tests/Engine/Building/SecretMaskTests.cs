using System.Text;
using Orchestrator.Engine.Building.Running;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

public sealed class SecretMaskTests
{
    [Theory]
    [InlineData("a token, a tokentoken, a toke", "a ***, a ******, a toke", "token\n")]
    [InlineData("totoken", "to***", "token")]
    [InlineData("key key-2 key-3 key", "*** *** ***-3 ***", "key", "key-2")]
    [InlineData("> BEGIN\nabc\nEND\n", "> ***\n", "BEGIN\nabc\nEND\n")]
    [InlineData("plain text\n", "plain text\n", "", " \n")]
    public void Secrets_are_masked_however_the_output_is_split(string output, string expected, params string[] secrets)
    {
        for (var size = 1; size <= output.Length; size++)
        {
            var mask = new SecretMask(secrets.Select(s => new ReadOnlyMemory<byte>(Encoding.UTF8.GetBytes(s))));
            var shown = Encoding.UTF8.GetBytes(output).Chunk(size).SelectMany(piece => mask.Add(piece)).ToList();
            Assert.Equal(expected, Encoding.UTF8.GetString([.. shown, .. mask.Finish()]));
        }
    }

    [Fact]
    public void Only_the_possible_beginning_of_a_secret_is_held_back() =>
        Assert.Equal("50 % "u8.ToArray(), new SecretMask(["token"u8.ToArray()]).Add("50 % to"u8));
}
