using Grpc.Core;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Control.Backups;

/// <summary>Tells the client of <c>orc cluster restore</c> about the progress of one piece of data.</summary>
internal sealed class RestoreSteps(IServerStreamWriter<RestoreStep> responses, string subject)
    : IServerStreamWriter<VolumeProgress>
{
    public WriteOptions? WriteOptions { get; set; }

    public static TransferProgress Of(IServerStreamWriter<RestoreStep> responses, string subject) =>
        new TransferProgress(new RestoreSteps(responses, subject));

    public Task WriteAsync(VolumeProgress message) => WriteAsync(message, CancellationToken.None);

    public Task WriteAsync(VolumeProgress message, CancellationToken cancellationToken) =>
        responses.WriteAsync(new RestoreStep { Subject = subject, Progress = message }, cancellationToken);
}
