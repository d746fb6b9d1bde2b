namespace HotStuff.Host.Tests.Running;

/// <summary>Tests that share one cluster, and leave all of its replicas running.</summary>
[CollectionDefinition(Name)]
public sealed class RunningCluster : ICollectionFixture<ClusterUnderTest>
{
    public const string Name = "running cluster";

    /// <summary>How long starting a cluster and a short run on a busy machine may take.</summary>
    public static TimeSpan Bound => TimeSpan.FromMinutes(10);
}
