using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images;

/// <summary>Makes the documents of an image that has one more layer than another image.</summary>
internal static class CommittedImage
{
    public static ResolvedImage Of(
        Manifest parent, ImageConfig parentConfig, Descriptor layer, Digest diffId, ImageCommit commit)
    {
        var config = parentConfig with
        {
            Created = commit.Step.Created,
            Author = commit.Step.Author,
            Execution = commit.Execution,
            RootFs = new RootFs { DiffIds = [.. parentConfig.DiffIds, diffId] },
            History = [.. ImageSteps.Complete(parentConfig), commit.Step],
        };
        var configDocument = OciDocuments.Write(config);
        var (document, manifest) = OciDocuments.Write(new Manifest
        {
            Config = new Descriptor { Digest = configDocument.Digest, Size = configDocument.Content.Length },
            Layers = [.. parent.Layers, layer],
        });
        return new ResolvedImage(document.Digest, document.Digest, manifest, config, [config.Platform])
        {
            Documents = [document, configDocument],
        };
    }
}
