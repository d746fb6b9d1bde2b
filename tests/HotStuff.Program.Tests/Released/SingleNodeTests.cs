namespace HotStuff.Released.Tests;

/// <summary>Tests that ask one node.</summary>
[CollectionDefinition(nameof(SingleNodeTests))]
public sealed class SingleNodeTests : ICollectionFixture<SingleNode>;
