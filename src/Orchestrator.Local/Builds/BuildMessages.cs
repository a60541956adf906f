using Google.Protobuf;
using Orchestrator.Engine.Building;
using Orchestrator.Model;
using ContextFile = Orchestrator.Engine.Building.Sources.ContextFile;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Local.Builds;

/// <summary>Translates between the messages of builds and the types of the engine.</summary>
internal static class BuildMessages
{
    private const uint TypeMask = 0xF000, Regular = 0x8000;

    public static BuildStepReport Show(StepReport report) => new()
    {
        Id = report.Id,
        Stage = report.Stage,
        Number = report.Number,
        Count = report.Count,
        Text = report.Text,
        Line = report.Line,
        State = report.State switch
        {
            StepState.Done => BuildStepState.StepDone,
            StepState.Cached => BuildStepState.StepCached,
            StepState.Failed => BuildStepState.StepFailed,
            StepState.Cancelled => BuildStepState.StepCancelled,
            _ => BuildStepState.StepRunning,
        },
        Ms = (long)report.Time.TotalMilliseconds,
        Error = report.Error,
        Bytes = report.Bytes,
        Total = report.Total,
    };

    /// <exception cref="LocalRefusal">The digest of a regular file is missing.</exception>
    public static ContextFile Read(Model.ContextFile file) => new(
        file.Path.Memory, file.Mode, file.Size,
        (file.Mode & TypeMask) == Regular ? DigestOf(file.Digest) : null, file.Link.Memory)
    {
        ModifiedNanoseconds = file.ModifiedNs,
        Attributes = [.. file.Attributes.Select(a => (a.Key, a.Value.ToByteArray()))],
    };

    /// <exception cref="LocalRefusal">The bytes are no SHA-256 digest.</exception>
    public static Digest DigestOf(ByteString digest) => digest.Length == 32 ? Digest.FromHash(digest.Span)
        : throw LocalRefusal.Invalid($"a file of the build context has a digest of {digest.Length} bytes; expected 32");
}
