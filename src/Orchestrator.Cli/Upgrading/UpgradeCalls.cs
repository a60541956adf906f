using Google.Protobuf;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Cli.Upgrading;

/// <summary>Makes the calls of <c>orc upgrade</c> to the cluster.</summary>
internal sealed class UpgradeCalls(Session session)
{
    private const int PieceBytes = 1 << 20;

    /// <summary>Asks a daemon about its programs.</summary>
    /// <param name="member">The server or agent.</param>
    /// <param name="restarting">The ids of nodes whose agents restart now, so that the cluster does not replace their
    /// replicas.</param>
    /// <param name="cancellation">Ends the call.</param>
    public Task<UpgradeAnswer> DescribeAsync(
        UpgradeMember member, IEnumerable<string> restarting, CancellationToken cancellation) =>
        CallAsync(new UpgradeCall { Machine = member.Id, Describe = new(), Restarting = { restarting } }, cancellation);

    public async Task<UpgradeAnswer> CallAsync(UpgradeCall call, CancellationToken cancellation) =>
        await session.Upgrades.CallAsync(call, cancellationToken: cancellation);

    /// <summary>Asks a server or an agent about its programs. If this fails, the result contains the error.</summary>
    public async Task<(UpgradeMember Member, string Error)> FindAsync(
        string id, string hostname, string address, UpgradeRole role, CancellationToken cancellation)
    {
        var answer = await CallAsync(new UpgradeCall { Machine = id, Describe = new() }, cancellation);
        return (new UpgradeMember(id, hostname, role, answer.Programs ?? new()) { Address = address }, answer.Error);
    }

    public async Task UploadAsync(ReleaseFile release, CancellationToken cancellation)
    {
        using var call = session.Upgrades.Upload(cancellationToken: cancellation);
        await using var file = File.OpenRead(release.Path);
        var buffer = new byte[PieceBytes];
        await call.RequestStream.WriteAsync(new ReleaseData { Digest = release.Digest }, cancellation);
        while (await file.ReadAsync(buffer, cancellation) is var read and > 0)
            await call.RequestStream.WriteAsync(
                new ReleaseData { Data = ByteString.CopyFrom(buffer, 0, read) }, cancellation);
        await call.RequestStream.CompleteAsync();
        await call;
    }

    /// <summary>
    /// Returns the problems that <c>orc doctor</c> would show, such as broken connections between machines.
    /// </summary>
    public async Task<IReadOnlyList<Finding>> ExamineAsync(CancellationToken cancellation) =>
        (await session.Api.ExamineAsync(new ExamineRequest(), cancellationToken: cancellation)).Findings;

    public async Task<IReadOnlyList<Replica>> ReplicasAsync(UpgradeMember member, CancellationToken cancellation) =>
        member.Role != UpgradeRole.Agent ? [] : (await session.Api.ListReplicasAsync(
            new ListReplicasRequest { Node = member.Id, All = true }, cancellationToken: cancellation)).Replicas;
}
