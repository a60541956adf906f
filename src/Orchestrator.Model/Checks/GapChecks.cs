using Orchestrator.Model.Findings;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the values that a variable empties or cuts. A gap that the stack has already is no risk, so that an
/// ordinary release goes on. No sentence contains a value, because it may be a password.</summary>
internal sealed class GapChecks(StackChange stack, ChangeFacts facts)
{
    // An address, a path or a guard without one of its parts opens or mounts something else.
    private static readonly string[] DelicateKeys = ["ports", "volumes", "user", "networks", "secrets", "x-orc-http"];

    private Stack? Known => stack.State.Stacks.GetValueOrDefault(stack.Name);

    private ILookup<string, ValueGap> Gaps =>
        field ??= ValueGap.All(stack.Put!.Spec, facts.Unset, facts.Empty).ToLookup(gap => gap.Service);

    public IEnumerable<ChangeFinding> Find() => stack.Put is null || stack.IsReturn ? []
        : PreviewNames.ParentOf(stack.Name) is { } parent ? OfPreview(stack.State.Stacks.GetValueOrDefault(parent))
        : [.. stack.Services.SelectMany(OfService), .. OfTopLevel(stack.Put.Spec)];

    private IEnumerable<ChangeFinding> OfService(ServiceChange service)
    {
        var gaps = Gaps[service.After.Name].ToList();
        List<ServiceValue> before = [.. ServiceValue.Of(gaps.Count > 0 ? service.Before?.Spec : null)];
        List<ServiceValue> after = [.. ServiceValue.Of(gaps.Count > 0 ? service.After : null)];
        return from gap in gaps
               let old = before.Find(value => value.Has(gap))
               let next = after.Find(value => value.Has(gap))
               where (old ?? next) is null ? IsNew(gap, service.Before is null) : Loses(gap, old, next)
               select Describe(gap, $"{(old ?? next)?.Field ?? gap.Subject} of service {gap.Service}");
    }

    private bool Loses(ValueGap gap, ServiceValue? old, ServiceValue? next)
    {
        if (old is null)
            return !IsOptional(gap);
        if (old.Text == (next?.Text ?? ""))
            return false;
        // A command or an image also becomes shorter by an edit beside a gap that it has always had.
        var mayBeEdit = old.Name.Length == 0 && !gap.IsOfSecret && Known?.Project?.Gaps is not null;
        var isShorter = (next ?? old with { Text = "" }).IsRestOf(old.Text);
        return Had(Known, gap) ? isShorter && !mayBeEdit : isShorter || !IsOptional(gap);
    }

    // The spec does not show which part of the other keys comes from a variable, so only the record can tell.
    private bool IsNew(ValueGap gap, bool isFirst)
    {
        var hadValue = !isFirst && gap.Key != "environment"
            && Known?.Project?.Origins.ContainsKey(gap.Variable.Name) == true;
        return (isFirst || !Had(Known, gap)) && (hadValue || !IsOptional(gap));
    }

    private IEnumerable<ChangeFinding> OfTopLevel(StackSpec spec) =>
        from gap in Gaps[""]
        where gap.Key != "services" && IsNew(gap, Known is null) && !Keeps(spec, gap.Key)
        select Describe(gap, gap.Field);

    private bool Keeps(StackSpec spec, string key) => Known?.Spec is { } old && key switch
    {
        "networks" => old.Networks.Equals(spec.Networks),
        "volumes" => old.Volumes.Equals(spec.Volumes),
        "secrets" or "configs" => old.Secrets.Equals(spec.Secrets),
        _ => key == "name",
    };

    // The files of a preview often empty the keys of production on purpose, so only unset variables count.
    private IEnumerable<ChangeFinding> OfPreview(Stack? parent) =>
        from service in stack.Services
        from gap in Gaps[service.After.Name]
        where !gap.IsSet && !IsOptional(gap) && !Had(Known, gap) && !Had(parent, gap)
        select Describe(gap, $"{gap.Subject} of service {gap.Service}");

    private static bool Had(Stack? known, ValueGap gap) => gap.IsIn(known?.Project);

    private bool IsOptional(ValueGap gap) => gap.IsWritten
        || (gap.IsOfSecret ? gap.IsWholeVariable && IsOptionalSecret(gap) : gap.IsWholeVariable || IsLeftEmpty(gap));

    // A name without a value is the way of Compose to pass a variable only if it is set.
    private bool IsOptionalSecret(ValueGap gap) =>
        (gap.Variable.IsOnlyName && !gap.PairName.Contains("pass", StringComparison.OrdinalIgnoreCase))
        || OutsideLogins.IsUnused(gap.PairName, stack.Put!.Spec.Services.First(each => each.Name == gap.Service));

    // A line such as EXTRA_FLAGS= in .env says that there are none. A shell gives the same after a failed command.
    private bool IsLeftEmpty(ValueGap gap) => gap.IsSet && !DelicateKeys.Contains(gap.Key)
        && stack.Put!.Project?.Origins.GetValueOrDefault(gap.Variable.Name) is { Length: > 0 };

    private ChangeFinding Describe(ValueGap gap, string subject)
    {
        var name = ShortText.Line(gap.Variable.Name, 100);
        return stack.Create(
            FindingKind.LostValue, gap.Service, name,
            $"{ShortText.Line(gap.Variable.Place, 200)}: {ShortText.Line(subject, 200)} would lose its value, or a "
            + $"part of it, because the variable {name} is {(gap.IsSet ? "empty" : "not set")}",
            gap.IsWritten ? "give it a value, or remove its line"
                : $"give the variable a value, or write ${{{name}:-}} if it may be empty").Identify(subject);
    }
}
