using System.Text;
using Orchestrator.Engine.Nfs;
using Xunit;

namespace Orchestrator.Tests.Engine.Nfs;

public sealed class NfsKernelTests
{
    private const string Server = "kernel/fs/nfsd/nfsd.ko.zst: kernel/net/sunrpc/sunrpc.ko.zst";
    private const string Client = "kernel/fs/nfs/nfsv4.ko: kernel/fs/nfs/nfs.ko";

    [Theory]
    [InlineData("nodev\tnfsd|nodev\tnfs4", "", true)]
    [InlineData("\text4", $"{Server}|{Client}", true)]
    [InlineData("nodev\tnfs4", Server, true)]
    [InlineData("nodev\tnfs4", Client, false)]
    [InlineData("nodev\tnfs", Server, false)]
    [InlineData("", $"kernel/other.ko: kernel/fs/nfsd/nfsd.ko|{Client}", false)]
    public void A_node_needs_both_the_server_and_the_client(string fileSystems, string modules, bool has) =>
        Assert.Equal(has, NfsSupport.IsIn(fileSystems.Split('|'), modules.Split('|')));

    [Fact]
    public void A_starting_server_hears_of_each_returning_client_and_then_of_the_end()
    {
        var question = new byte[1034];
        question[1] = 4;

        var answers = ClientTracker.Answer(question, ["one", "other"]).ToList();

        Assert.Equal([-115, -115, 0], answers.Select(answer => (int)BitConverter.ToInt16(answer, 2)));
        Assert.Equal(
            ["Linux NFSv4.2 one", "Linux NFSv4.2 other", ""],
            answers.Select(answer => Encoding.UTF8.GetString(answer, 10, BitConverter.ToUInt16(answer, 8))));
    }
}
