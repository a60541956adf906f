using Orchestrator.Engine.Images.Checking;

namespace Orchestrator.Local.UseCases;

/// <summary>Lists the content that this machine keeps for the cluster's registry.</summary>
internal sealed record KeptImages(Func<IEnumerable<NeededBlob>> Blobs, Func<IEnumerable<string>> MadeImages);
