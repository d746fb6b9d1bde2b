namespace HotStuff.Host.Tests.Running;

/// <summary>Tests that share one cluster, and leave all of its replicas running.</summary>
[CollectionDefinition(Name)]
public sealed class RunningCluster : ICollectionFixture<ClusterUnderTest>
{
    public const string Name = "running cluster";

    /// <inheritdoc cref="Processes.RunBound"/>
    public static TimeSpan Bound => Processes.RunBound;
}
