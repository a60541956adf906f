using System.CommandLine;
using Orchestrator.Model;
using Orchestrator.Model.Users;

namespace Orchestrator.Cli.Options;

/// <summary>The option <c>--role</c> of users, groups and tokens.</summary>
internal sealed class RoleOption : Option<string[]>
{
    public RoleOption()
        : base("--role") =>
            (Required, HelpName, Description) = (true, "ROLE", $"{GrantText.Accepted}; can be repeated");

    public IEnumerable<Grant> Read(ParseResult parse) => Flag.Each(parse, this, GrantText.Parse);
}
