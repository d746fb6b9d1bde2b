using Xunit.Abstractions;
using Xunit.Sdk;

namespace HotStuff.Simulation.Tests;

/// <summary>
/// A theory whose rows are long tests if their <c>protocol</c> is not the default one, or if they have more than four <c>replicas</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
[XunitTestCaseDiscoverer("HotStuff.Simulation.Tests.VariantTheoryDiscoverer", "HotStuff.Core.Tests")]
public sealed class VariantTheoryAttribute : TheoryAttribute;

/// <summary>Adds the trait to single rows, which no attribute of xUnit 2 can do.</summary>
public sealed class VariantTheoryDiscoverer(IMessageSink diagnostics) : TheoryDiscoverer(diagnostics)
{
    protected override IEnumerable<IXunitTestCase> CreateTestCasesForDataRow(
        ITestFrameworkDiscoveryOptions discoveryOptions, ITestMethod testMethod, IAttributeInfo theoryAttribute, object[] dataRow)
    {
        var isLong = testMethod.Method.GetParameters().Zip(dataRow).Any(argument => IsRepetition(argument.First.Name, argument.Second));
        foreach (var test in base.CreateTestCasesForDataRow(discoveryOptions, testMethod, theoryAttribute, dataRow))
        {
            if (isLong)
                test.Traits["Run"] = ["long"];
            yield return test;
        }
    }

    private static bool IsRepetition(string parameter, object value) =>
        parameter is "protocol" ? !Equals(value, DefaultProtocol) : parameter is "replicas" && value is > 4;
}
