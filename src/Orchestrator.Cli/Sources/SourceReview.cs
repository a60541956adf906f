using System.Security.Cryptography;
using System.Text;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Sources;

namespace Orchestrator.Cli.Sources;

/// <summary>Describes all that the stacks of a source lack, with the commands that provide it.</summary>
/// <param name="stacks">Limits the review to these stacks, unless it is empty.</param>
internal sealed class SourceReview(SourceStatus status, string[] stacks)
{
    private const int IdLength = 16;

    public List<StackNeed> Needs => [.. status.Needs.Where(need => Covers(need.Stack))];

    public List<StackNeed> Permits => Needs.FindAll(need => need.Kind == StackNeedKind.Permit);

    /// <summary>The problems that no need explains, such as an invalid file.</summary>
    public List<Finding> Problems =>
    [
        .. status.Findings.Where(finding => finding.Stack.Length == 0 || Covers(finding.Stack))
            .Where(finding => finding.Part != "run" || status.Needs.All(need => need.Stack != finding.Stack)),
    ];

    /// <summary>Names exactly these permits, so that a commit cannot add one between the review and the grant.
    /// </summary>
    public string Id => Convert.ToHexStringLower(SHA256.HashData(
        Encoding.UTF8.GetBytes(string.Concat(Permits.Select(need => $"{need.Stack}\0{need.Name}\0")))))[..IdLength];

    public string GrantCommand => $"orc git grant {Name} {Id}{string.Concat(stacks.Select(s => $" --stack {s}"))}";

    private string Name => status.Source.Name;

    public static string List(IEnumerable<StackNeed> needs)
    {
        var table = new Table("STACK", "LACKS", "NAME", "FOR");
        foreach (var need in needs)
            table.Add(need.Stack, RunNeeds.WordOf(need.Kind), need.Name, need.Place);
        return table.Render(0);
    }

    public string Describe()
    {
        var problems = string.Concat(Problems.Select(finding => $"{SourceText.Describe(finding)}\n"));
        if (Needs.Count == 0)
            return $"{problems}no run of source {Name} lacks a variable, a permit, a network or a secret\n";
        var steps = Needs.Select(need => need.Kind).Distinct().Order().Select(Advise);
        return $"{problems}{List(Needs)}\n{string.Join('\n', steps)}\nThe runs then begin by themselves.\n";
    }

    private bool Covers(string stack) => stacks.Length == 0 || stacks.Contains(stack);

    private string Advise(StackNeedKind kind) => kind switch
    {
        StackNeedKind.Variable => "Set the variables first, because permits may depend on them: "
            + $"orc git variables set {Name} FILE --stack STACK",
        StackNeedKind.EnvFile => "Check the name of each env_file. If .gitignore names it, or it is .env, run: "
            + $"orc git variables set {Name} FILE --stack STACK",
        StackNeedKind.Permit => $"Grant the permits if you trust all who can push: {GrantCommand}",
        StackNeedKind.Network => "Create each network that no stack of the repository makes: orc network create NAME",
        StackNeedKind.Secret => "Create each secret: orc secret create NAME FILE",
        StackNeedKind.Config => "Create each config: orc config create NAME FILE",
        _ => "Commit each path that no stack of the repository writes, or remove its :ro.",
    };
}
