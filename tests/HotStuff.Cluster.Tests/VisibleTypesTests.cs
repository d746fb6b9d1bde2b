using System.ComponentModel;
using System.Reflection;

namespace HotStuff.Cluster.Tests;

public sealed class VisibleTypesTests
{
    // The other public types are hidden. They stay public for compatibility with programs that already use them.
    [Fact]
    public void An_editor_offers_only_the_types_that_an_application_needs() => Assert.Equal(
        [
            "BatchSettings", "BoundsSettings", "CommandSettings", "CommandTraces", "ConsensusSettings", "GatewaySettings", "HttpSettings",
            "IOperatedNode", "LogFileSettings", "NodeConfiguration", "NodeExit", "NodeInstruments", "NodeReport", "NodeSettings",
            "OpsSettings", "ReplicaNode", "SettingsException", "StateSettings", "SyncSettings", "TracesSettings",
        ],
        typeof(ReplicaNode).Assembly.GetExportedTypes()
            .Where(type => !type.IsNested)
            .Where(type => type.GetCustomAttribute<EditorBrowsableAttribute>() is not { State: EditorBrowsableState.Never })
            .Select(type => type.Name)
            .Order(StringComparer.Ordinal));
}
