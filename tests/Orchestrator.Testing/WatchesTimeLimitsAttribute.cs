using System.Reflection;
using Xunit.v3;

namespace Orchestrator.Testing;

/// <summary>Checks the <see cref="TimeLimit"/>s after each test. <c>Suite.props</c> puts it on all suites.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class WatchesTimeLimitsAttribute : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (test.Timeout > 0)
            TimeLimit.Begin("the test", TimeSpan.FromMilliseconds(test.Timeout));
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test) => TimeLimit.EndAll();
}
