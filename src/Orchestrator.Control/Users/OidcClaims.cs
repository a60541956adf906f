using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Policies;

namespace Orchestrator.Control.Users;

/// <summary>What an OpenID Connect provider says about a person.</summary>
internal sealed class OidcClaims(IEnumerable<Claim> claims)
{
    private const string Email = "email";
    private const int GroupsShown = 20, ShownNameMost = 50;

    private readonly ILookup<string, string> _values = claims.ToLookup(claim => claim.Type, claim => claim.Value);

    // People can often choose their name and an unverified address, so these would let them pass for somebody else.
    public string Name => ShortText.Line(
        IsVerified ? _values[Email].First()
            : string.Join('#', _values["preferred_username"].Concat(_values[Email]).Take(1)
                .Select(name => ShortText.Line(name, ShownNameMost)).Append(_values["sub"].First())),
        AccountRules.NameMost);

    // The token and the user info may both have an address, and a verdict about one says nothing about another.
    private bool IsVerified => _values[Email].Distinct().Count() == 1 && _values.Contains("email_verified")
        && _values["email_verified"].All(value => value.Equals("true", StringComparison.OrdinalIgnoreCase));

    public bool Has(string claim) => ValuesOf(claim).Any();

    /// <summary>True if the provider has left the claim out because of its length, as Entra ID does.</summary>
    public bool IsTooLong(string claim) => Has($"_claim_names.{claim}") || (claim == "groups" && Has("hasgroups"));

    public IEnumerable<string> GroupsIn(string claim) => claim != Email ? ValuesOf(claim)
        : ValuesOf(claim).Where(_ => IsVerified).SelectMany(address => new[] { address, InLowerCase(address) });

    /// <summary>Says why the claim gives no group.</summary>
    public string Explain(string claim)
    {
        if (claim == Email && Has(Email) && !IsVerified)
            return "an address gives a role only if the provider has verified it, and it has not";
        if (!Has(claim) && IsTooLong(claim))
            return "the person has too many groups for a token; let the provider send only the groups of this "
                + "application, or use its roles with --groups-claim roles";
        return Has(claim) ? $"the claim '{claim}' has: {string.Join(", ", ValuesOf(claim).Take(GroupsShown))}"
            : $"the claim '{claim}' has: nothing; the provider may need --scope groups, and Google needs "
                + "--groups-claim hd or email";
    }

    // Other letters stay, because some of them would become those of another person's address.
    private static string InLowerCase(string address) =>
        string.Concat(
            address.Select(letter => char.IsAsciiLetterUpper(letter) ? char.ToLowerInvariant(letter) : letter));

    private static IEnumerable<string> Follow(string json, IEnumerable<string> path)
    {
        try
        {
            var found = path.Aggregate(JsonNode.Parse(json), (node, name) => (node as JsonObject)?[name]);
            var items = found is JsonArray list ? list.ToList() : [found];
            return [.. items.OfType<JsonValue>().Select(value => value.ToString())];
        }
        catch (JsonException)
        {
            return [];
        }
    }

    // Keycloak nests its roles, and Auth0 has claims whose own names contain dots.
    private IEnumerable<string> ValuesOf(string claim) =>
        _values.Contains(claim) || claim.Split('.') is not [var first, _, ..] names ? _values[claim]
            : _values[first].SelectMany(json => Follow(json, names.Skip(1)));
}
