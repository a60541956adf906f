using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Xunit;

namespace Orchestrator.Tests.Model.Policies;

public sealed class OutgrownTokenTests
{
    [Theory, InlineData("ann", "shop", 1), InlineData("ann", "blog", 0), InlineData("bob", "shop", 0)]
    public void A_token_is_named_if_it_has_more_rights_than_its_maker(string maker, string stack, int warnings)
    {
        var ann = new Grantee { Name = "ann", Grants = { new Grant { Stack = "blog", Role = UserRole.Owner } } };
        var grant = new Grant { Stack = stack, Role = UserRole.Deployer };
        var token = new Login { Kind = LoginKind.Token, CreatedBy = maker, Grants = { grant }, ExpiresMs = 1 };
        var accounts = new AccountRecords { Logins = AccountRecords.None.Logins.Add("ci", token) };
        var state = new ClusterState { Accounts = accounts };

        var left = new RemainingAccess(state, ann.Name, Rights.None, 0) { Kept = new Rights(ann.Grants) };

        Assert.Equal(warnings, left.Warnings().Count());
    }
}
