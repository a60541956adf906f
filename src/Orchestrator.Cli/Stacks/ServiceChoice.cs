using System.CommandLine;
using Orchestrator.Cli.Options;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Stacks;

/// <summary>The words by which a command names some services of a compose file.</summary>
internal sealed class ServiceChoice
{
    private readonly Option<bool> _alone = Flag.Switch("--no-deps", "leave out the dependencies of these services");

    public Argument<string[]> Words { get; init; } = Argument("only these services and their dependencies [all]");

    /// <summary>True if the words have the form SERVICE=N.</summary>
    public bool HasCounts { get; init; }

    public static Argument<string[]> Argument(string description) =>
        new Argument<string[]>("SERVICE") { Description = description, Arity = ArgumentArity.ZeroOrMore };

    /// <exception cref="RefusedException">The file lacks one of the services.</exception>
    public static void Check(ComposeResult files, IEnumerable<string> names) =>
        Check([.. files.Spec!.Services.Select(service => service.Name), .. files.Facts.Inactive], names);

    /// <exception cref="RefusedException">One of the services is not known.</exception>
    public static void Check(IReadOnlyList<string> known, IEnumerable<string> names)
    {
        if (names.Except(known).FirstOrDefault() is { } unknown)
            throw new RefusedException(
                $"no such service: {unknown}"
                + (known.Count > 0 ? $"; the project has {string.Join(", ", known.Order().Distinct())}" : ""),
                ExitCode.Usage);
    }

    public void AddTo(Command command)
    {
        command.Add(Words);
        command.Add(_alone);
    }

    public string[] Named(ParseResult parse) =>
        [.. (parse.GetValue(Words) ?? []).Select(word => HasCounts ? word.Split('=')[0] : word)];

    /// <summary>Returns the named services with those that they need, or all if none is named.</summary>
    public List<string> Read(ParseResult parse, ComposeResult files)
    {
        Check(files, Named(parse));
        return Named(parse) is [] ? [.. files.Spec!.Services.Select(service => service.Name)]
            : ServiceLinks.Close(files.Spec!.Services, Named(parse), withDependencies: !parse.GetValue(_alone));
    }

    /// <summary>Returns null if no service is named, because the command then concerns the whole stack.</summary>
    public ApplyScope? ReadScope(ParseResult parse, ComposeResult files) =>
        Named(parse) is [] ? null : new ApplyScope { Services = { Read(parse, files) } };
}
