namespace HotStuff.Cluster;

/// <summary>
/// Our messages in the management cluster. They must be sealed classes with plain fields and no properties, because
/// <see cref="HyperionOpsSerializer"/> scans only that shape. Append new ones to its list.
/// </summary>
internal static class OpsMessages
{
    /// <summary>A <see cref="FeedFrame"/>.</summary>
    internal sealed class Frame
    {
        public int Replica;

        /// <summary>The frame as JSON in UTF-8.</summary>
        public byte[] Json = [];
    }

    /// <summary>Announces that a node has a viewer.</summary>
    internal sealed class Watcher
    {
        public int Replica;
    }
}
