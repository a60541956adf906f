using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>A place of a compose file at which a variable without a default has left nothing.</summary>
/// <param name="IsSet">True if the variable is set, but empty.</param>
/// <param name="Service">The service that has the place, or an empty text.</param>
public sealed record ValueGap(UnsetVariable Variable, bool IsSet, string Service)
{
    /// <summary>The place within the service or the file, such as "ports[0]".</summary>
    public string Field { get; } =
        Service.Length > 0 ? Variable.Field[$"services.{Service}.".Length..] : Variable.Field;

    /// <summary>Stands for the gap in the record of a project. It stays if the items of a list are moved.</summary>
    public string Mark => DataIdentities.Hash($"{Service}\n{Key}\n{Variable.Name}");

    /// <summary>True for a line of an <c>env_file</c> that has nothing after its equals sign.</summary>
    public bool IsWritten => IsSet && Variable.IsOnlyName;

    internal string Key => Field.Split('.', '[')[0];

    internal bool IsOfSecret => SecretNames.IsLikely(Variable.Name) || SecretNames.IsLikely(PairName);

    /// <summary>True if the gap is all that a variable of a container or of a build gets.</summary>
    internal bool IsWholeVariable => Service.Length > 0
        && (Key == "environment" || Field.StartsWith("build.args", StringComparison.Ordinal))
        && (IsItem ? Variable.Text == $"{PairName}=" : Variable.Text.Length == 0);

    internal string Subject => Key == "environment" && IsItem ? $"{Key}.{PairName}" : Field;

    private bool IsItem => Field.EndsWith(']');

    /// <summary>The last key of the place, or the name in an item such as NAME=VALUE.</summary>
    internal string PairName => !IsItem ? Field[(Field.LastIndexOf('.') + 1)..]
        : Variable.Text.Split('=', 2) is [var name, _] ? name : "";

    /// <summary>Returns whether the last apply may have had this gap. A record from below format level 8 lists the
    /// unset variables, and does not tell whether the others were empty.</summary>
    public bool IsIn(ProjectRecord? record) => record is not null && (record.Gaps?.Marks.Contains(Mark)
        ?? (record.Unset.Contains(Variable.Name) || (IsSet && record.Origins.ContainsKey(Variable.Name))));

    public static List<ValueGap> All(StackSpec spec, IEnumerable<UnsetVariable> unset, IEnumerable<UnsetVariable> empty)
    {
        // A name may have dots, so the longest one that fits is right.
        var services = spec.Services.Select(service => (service.Name, Start: $"services.{service.Name}."))
            .OrderByDescending(service => service.Name.Length).ToList();
        ValueGap Of(UnsetVariable variable, bool isSet) => new ValueGap(
            variable, isSet,
            services.Find(each => variable.Field.StartsWith(each.Start, StringComparison.Ordinal)).Name ?? "");
        return [.. unset.Select(each => Of(each, isSet: false)), .. empty.Select(each => Of(each, isSet: true))];
    }
}
