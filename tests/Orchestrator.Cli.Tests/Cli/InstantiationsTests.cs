using System.Xml.Linq;
using Xunit;

namespace Orchestrator.Tests.Cli;

/// <summary>Only the native compiler reads <c>Instantiations.rd.xml</c>, and the gate does not run it.</summary>
public sealed class InstantiationsTests
{
    [Fact]
    public void Each_type_that_is_compiled_ahead_of_time_exists()
    {
        var file = XDocument.Load(Path.Combine(SourceTree.Root, "src/Orchestrator.Cli/Instantiations.rd.xml"));
        var names = file.Descendants().Where(element => element.Name.LocalName == "Type")
            .Select(type => $"{type.Attribute("Name")!.Value}, {type.Parent!.Attribute("Name")!.Value}").ToList();
        Assert.NotEmpty(names);
        Assert.All(names, name => Type.GetType(name, throwOnError: true));
    }
}
