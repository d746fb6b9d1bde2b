using Xunit.Abstractions;

[assembly: TestCollectionOrderer("HotStuff.Mutations.Tests.LongestFirst", "HotStuff.Mutations.Tests")]

namespace HotStuff.Mutations.Tests;

/// <summary>
/// The redundant rules take as long as all other tests together. They start first, so that no core is idle while they finish.
/// </summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderByDescending(
            collection => collection.DisplayName.Contains(nameof(RedundantRuleTests), StringComparison.Ordinal));
}
