namespace HotStuff.Cluster;

/// <summary>An in-process status request to the gateway. The digest costs a pass over the state.</summary>
internal sealed record ReportAsked(bool WithDigest);

/// <summary>The gateway's reply to an in-process status request.</summary>
internal sealed record OperatedNodeReport(NodeReport Report, PeersSnapshot Peers);
