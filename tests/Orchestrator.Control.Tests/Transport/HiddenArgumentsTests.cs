using System.Text;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Transport;

public sealed class HiddenArgumentsTests
{
    [Theory]
    [InlineData("orcd agent --token ORC-1 --label a=b", "orcd agent --token ***** --label a=b")]
    [InlineData("orcd agent --token=ORC-1 --join h:1", "orcd agent --token=***** --join h:1")]
    [InlineData("orcd agent --token-file /etc/token", "orcd agent --token-file /etc/token")]
    [InlineData("orcd agent --token", "orcd agent --token")]
    public void The_value_of_an_option_is_covered(string line, string masked) =>
        Assert.Equal(masked, Masked(line, (before, argument) => HiddenArguments.After("--token", before, argument)));

    [Theory]
    [InlineData("orc exec -e KEY=a=b web.1 env", "orc exec -e KEY=*** web.1 env")]
    [InlineData("orc exec -itePASS=x --env=KEY=päss --tty=true web.1", "orc exec -itePASS=* --env=KEY=***** --tty=true web.1")]
    [InlineData("orc ps -o json", "orc ps -o json")]
    public void The_value_after_a_name_is_hidden(string line, string masked) =>
        Assert.Equal(masked, Masked(line, (_, argument) => HiddenArguments.AfterName(argument)));

    [Fact]
    public async Task Nobody_reads_a_secret_of_this_process_in_the_process_list()
    {
        const string path = "/proc/self/cmdline";
        var before = await File.ReadAllBytesAsync(path, TestContext.Current.CancellationToken);
        static int LastCharacter(string previous, string argument) => previous.Length == 0 && argument.Length > 0 ? argument.Length - 1 : argument.Length;
        HiddenArguments.Hide(LastCharacter);
        var after = await File.ReadAllBytesAsync(path, TestContext.Current.CancellationToken);
        Assert.NotEqual(before, after);
        Assert.Equal(HiddenArguments.Mask(before, LastCharacter), after);
    }

    private static string Masked(string line, Func<string, string, int> secretOf) =>
        Encoding.UTF8.GetString(HiddenArguments.Mask(Encoding.UTF8.GetBytes(line.Replace(' ', '\0')), secretOf)).Replace('\0', ' ');
}
