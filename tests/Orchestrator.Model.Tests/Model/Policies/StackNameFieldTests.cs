using Google.Protobuf.Reflection;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Users;
using Xunit;

namespace Orchestrator.Tests.Model.Policies;

/// <summary>Lists each stored field that holds the name of a stack, with what a removal, a rename and an end do to it.
/// A new field fails here until it has a treatment.</summary>
public sealed class StackNameFieldTests
{
    // goes: the record is removed with the stack.   stays: it keeps the name.   moves: it gets the new name.
    // ends: it is withdrawn.   waits: the end is refused meanwhile.   hidden: only the cluster's owner sees it.
    private const string Table = """
        goes goes waits: Service.stack Replica.stack Network.stack Secret.stack FoundReplica.stack StackNeed.stack
        goes goes waits: Preview.parent GitPullOrigin.parent GitPullOrigin.stack EndedPreview.stack Finding.stack
        goes goes waits: BackupProof.stack
        goes moves waits: Stack.former_names Stack.renamed_to StackApply.stack Cluster.waiting_stacks
        stays stays waits: GitSettings.stack GitRun.stack GitVariable.stack
        stays moves ends: Volume.stack StackPolicy.stack AlertChannel.stack
        stays stays ends: Grant.stack AlertSilence.stack
        stays stays hidden: AuditRecord.stack
        stays stays stays: EndedName.stack
        """;

    private static readonly string[] NameFields = ["stack", "parent", "renamed_to", "former_names", "waiting_stacks"];

    [Fact]
    public void Each_stored_name_of_a_stack_has_a_treatment()
    {
        var listed = Table.Split('\n').SelectMany(line => line.Split(':')[1].Trim().Split(' '));
        var stored = TypesIn(StateSnapshot.Descriptor, []).SelectMany(type => type.Fields.InDeclarationOrder())
            .Where(field => field.FieldType == FieldType.String && NameFields.Contains(field.Name));

        Assert.Equal(
            string.Join(' ', stored.Select(field => $"{field.ContainingType.Name}.{field.Name}").Order()),
            string.Join(' ', listed.Order()));
    }

    [Fact]
    public void A_removal_keeps_all_rights_and_an_end_leaves_only_the_volume_and_its_own_record()
    {
        var cluster = Furnish();
        cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        cluster.Settle();
        Assert.Equal(
            "Volume User Group Token Policy Guest Channel Silence",
            string.Join(' ', new StackBelongings(cluster.State, "shop").All.Select(each => each.Kind).Distinct()));

        cluster.Do(new Operation { EndStackName = new EndStackName { Stack = "shop" } });

        var rest = cluster.State.ToSnapshot();
        rest.Volumes.Clear();
        Assert.True(rest.Cluster.EndedNames.Remove(new EndedName { Stack = "shop", EndedMs = cluster.NowMs }));
        Assert.DoesNotContain("shop", $"{rest}", StringComparison.Ordinal);
        Assert.Equal("bank=viewer", GrantText.Format(cluster.State.Accounts.Logins["both"].Grants));
    }

    [Fact]
    public void A_rename_leaves_only_roles_and_silences_behind()
    {
        var cluster = Furnish();

        cluster.Do(new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } });
        cluster.Do(Specs.Put(Specs.Stack("store", Specs.Service("web"))));
        cluster.Settle();

        Assert.Equal(
            "User Group Token Silence",
            string.Join(' ', new StackBelongings(cluster.State, "shop").All.Select(each => each.Kind).Distinct()));
    }

    private static FakeCluster Furnish()
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = FormatLevel.Newest } });
        cluster.AddNode("a");
        cluster.Apply(Specs.Service("db").Mount("data"));
        cluster.Settle();
        Grant[] own = [GrantText.Parse("shop=owner"), GrantText.Parse("shop.pr-1=viewer")];
        var token = new Login { Id = "own", Name = "own", Grants = { own }, ExpiresMs = int.MaxValue };
        var both = new Login(token) { Id = "both", Grants = { GrantText.Parse("bank=viewer") } };
        ChangeAccounts[] changes =
        [
            new ChangeAccounts { AddUser = new User { Name = "ann", Grants = { own } } },
            new ChangeAccounts { SetGroupRoles = new Grantee { Name = "team", Grants = { own } } },
            new ChangeAccounts { AddLogin = token },
            new ChangeAccounts { AddLogin = both },
            new ChangeAccounts { UpdatePolicy = new UpdatePolicyRequest { Stack = "shop", Allow = { "port:80" } } },
            new ChangeAccounts
            {
                UpdatePolicy = new UpdatePolicyRequest { Stack = "bank", Allow = { "volume:shop_data" } },
            },
        ];
        cluster.Do(changes.Select(change => new Operation { ChangeAccounts = change }));
        var alerts = new ChangeAlerts
        {
            PutChannel = new AlertChannel { Name = "team", Stack = "shop" },
            PutSilence = new AlertSilence { Stack = "shop", UntilMs = int.MaxValue },
        };
        cluster.Do(new Operation { ChangeAlerts = alerts });
        return cluster;
    }

    private static HashSet<MessageDescriptor> TypesIn(MessageDescriptor type, HashSet<MessageDescriptor> seen)
    {
        if (seen.Add(type))
            foreach (var field in type.Fields.InDeclarationOrder().Where(each => each.FieldType == FieldType.Message))
                TypesIn(field.MessageType, seen);
        return seen;
    }
}
