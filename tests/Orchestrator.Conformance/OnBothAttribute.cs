using System.Reflection;
using Xunit;
using Xunit.Sdk;
using Xunit.v3;

namespace Orchestrator.Conformance;

/// <summary>Runs a test with this runtime and with runc. If runc fails, the test itself is wrong.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class OnBothAttribute : DataAttribute
{
    /// <summary>The reason why Debian's runc 1.1.5 cannot pass the test. If it is set, the test is skipped for
    /// runc.</summary>
    public string? RuncLacks { get; init; }

    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod,
        DisposalTracker disposalTracker)
    {
        var ours = new TheoryDataRow<string>(Bundle.Ours);
        var lack = RuncLacks is null ? null : "runc 1.1.5: " + RuncLacks;
        var runc = new TheoryDataRow<string>(Bundle.Runc) { Skip = lack };
        return new(Environment.GetEnvironmentVariable("ORC_WITHOUT_RUNC") is null ? [ours, runc] : [ours]);
    }

    public override bool SupportsDiscoveryEnumeration() => true;
}
