namespace HotStuff.Testing;

/// <summary>Akka settings with which members of a management cluster find each other almost immediately, instead of in seconds.</summary>
public static class QuickMembership
{
    /// <summary>The timeout for a silent member stays the same as in a real cluster.</summary>
    public const string Settings = """
        akka {
          cluster {
            periodic-tasks-initial-delay = 50 ms
            gossip-interval = 50 ms
            leader-actions-interval = 50 ms
            unreachable-nodes-reaper-interval = 100 ms
            seed-node-timeout = 200 ms
            retry-unsuccessful-join-after = 200 ms
            pub-sub.gossip-interval = 50 ms
          }
        }
        """;

    /// <summary>The same for tests in which a member crashes: the others find it unreachable after three seconds.</summary>
    public const string SettingsWithDeath = Settings + """

        akka.cluster.failure-detector {
          heartbeat-interval = 100 ms
          acceptable-heartbeat-pause = 3 s
          expected-response-after = 100 ms
        }
        """;
}
