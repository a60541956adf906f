using System.Runtime.Versioning;
using Grpc.Core;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Sources;

namespace Orchestrator.Cli.Checkouts;

/// <summary>Tells the leader what a run lacks, and what it warns of. Invalid files are not reported, because only a
/// commit can correct them.</summary>
[SupportedOSPlatform("linux")]
internal sealed class RunReport(GitSources.GitSourcesClient api, CheckoutStack checkout, string stack, SecretMask mask)
{
    private bool _isValid;

    /// <summary>Loads the stack. A missing variable comes before a refused path, because it may be the cause.</summary>
    public ComposeResult Load(Func<string> traefikLabels)
    {
        try
        {
            return checkout.Load(traefikLabels);
        }
        catch (RefusedException) when (checkout.Missing.Count > 0)
        {
            Check(new ComposeResult(null, [], []));
            throw;
        }
    }

    /// <exception cref="RpcException">The run lacks a variable.</exception>
    public void Check(ComposeResult project)
    {
        var findings = new RunFindings
        {
            Needs = { checkout.Missing.Select(NeedOf) },
            Unwritten = { project.ProjectPaths.Select(path => path.SharedPlace).OfType<string>() },
        };
        _isValid = project.Spec is not null;
        if (!_isValid && findings.Needs.Count == 0)
            return;
        var builds = project.Builds.Where(build => build.PullPolicy is not ("never" or "always"));
        Send(new CheckRunRequest
        {
            Findings = findings, Spec = project.Spec,
            Paths = { _isValid ? new OfferedProject(project).Offer.Paths.Select(WithoutFiles) : [] },
            BuiltImages = { builds.SelectMany(build => build.Tags.Append(build.Image)) },
            UnsetTexts = { UnsetTextsOf(project) },
            UnsetNames = { project.Facts.Unset.Select(unset => unset.Name).Except(["HOME"]) },
        });
    }

    public void SendWarnings(IReadOnlyList<string> warnings)
    {
        var findings = new RunFindings { Warnings = { warnings.Take(RunNotes.MaxWarnings).Select(Shorten) } };
        try
        {
            if (_isValid && warnings.Count > 0)
                Send(new CheckRunRequest { Findings = findings });
        }
        catch (RpcException)
        {
            // A failure of this call would roll back an apply that is good. The log still has the warnings.
        }
    }

    private IEnumerable<string> UnsetTextsOf(ComposeResult project)
    {
        var missing = checkout.Missing.Select(input => input.Name).ToHashSet();
        // The loader leaves no trace of a "~", so each path may have had one.
        return project.Facts.Unset.Where(unset => missing.Contains(unset.Name)).Select(unset => unset.Text)
            .Concat(missing.Contains("HOME") ? ["/"] : []);
    }

    private static OfferedPath WithoutFiles(OfferedPath path) => new OfferedPath
    {
        Path = path.Path, Delivery = path.Delivery, Sources = { path.Sources }, Digest = path.Digest,
        Problem = path.Problem,
    };

    private StackNeed NeedOf(MissingInput input) => new StackNeed
    {
        Kind = input.IsFile ? StackNeedKind.EnvFile : StackNeedKind.Variable, Name = input.Name,
        Place = Shorten(input.Place),
    };

    private string Shorten(string text)
    {
        var root = SourceLayout.RootOf(stack) + "/";
        return mask.Apply(text.StartsWith(root, StringComparison.Ordinal) ? text[root.Length..] : text);
    }

    private void Send(CheckRunRequest request)
    {
        request.Stack = checkout.Preview is { } preview ? PreviewNames.StackOf(stack, preview.Name) : stack;
        api.CheckRun(request);
    }
}
