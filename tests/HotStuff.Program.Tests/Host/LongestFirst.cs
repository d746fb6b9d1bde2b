using HotStuff.Host.Tests.Running;
using Xunit.Abstractions;

[assembly: TestCollectionOrderer("HotStuff.Host.Tests." + nameof(HotStuff.Host.Tests.LongestFirst), "HotStuff.Program.Tests")]

namespace HotStuff.Host.Tests;

/// <summary>Starts the longest tests first, so that all others run in parallel with them.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] Longest =
        [RunningCluster.Name, nameof(DemoTests), nameof(BenchTests), nameof(SignerTests), nameof(LastingClusterTests)];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(collection =>
            Array.FindIndex(Longest, name => collection.DisplayName.Contains(name, StringComparison.Ordinal)) is >= 0 and var place
                ? place
                : Longest.Length);
}
