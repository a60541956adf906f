using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Updates;

/// <summary>The methods and the loop for new digests and versions of images.</summary>
internal static class UpdateMethods
{
    public static void Bind(MethodBinder api, ServerParts parts, ImageLookups lookups)
    {
        api.Unary<ListOutdatedRequest, ListOutdatedResponse>(
            "Api/ListOutdated", new OutdatedImages(parts, lookups).ListAsync);
        api.Unary<UpdateImageRequest, UpdateImageResponse>(
            "Api/UpdateImage", new ManualUpdates(parts, lookups).UpdateAsync);
    }

    public static void Lead(LeaderWork work, ImageLookups lookups) =>
        work.AddLoopUnlessDrill("image updates", work.Keep(new UpdateLoop(work, lookups)).RunAsync);
}
