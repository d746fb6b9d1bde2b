namespace HotStuff.Cluster;

/// <summary>Frame kinds: a letter and an encoding version. All replicas must read a version before any writes it.</summary>
internal static class Manifests
{
    /// <summary>A leader's block.</summary>
    public const string Proposal = "P1";

    /// <summary>A vote.</summary>
    public const string Vote = "V1";

    /// <summary>A complaint.</summary>
    public const string Complaint = "C1";

    /// <summary>A forwarded proposal.</summary>
    public const string ForwardedProposal = "P2";

    /// <summary>A replica's last vote.</summary>
    public const string Status = "O1";

    /// <summary>Certificates that justify a later view.</summary>
    public const string NextView = "N1";

    /// <summary>Commands for the next leader.</summary>
    public const string Forward = "S1";

    /// <summary>A request for blocks.</summary>
    public const string BlockRequest = "Q1";

    /// <summary>Requested blocks.</summary>
    public const string BlockResponse = "R1";

    /// <summary>A request for committed blocks by height.</summary>
    public const string RangeRequest = "Q2";

    /// <summary>Blocks requested by height.</summary>
    public const string RangeResponse = "R2";

    /// <summary>A checkpoint share.</summary>
    public const string CheckpointShare = "K1";

    /// <summary>A checkpoint certificate.</summary>
    public const string CheckpointNotice = "T1";

    /// <summary>A snapshot piece request.</summary>
    public const string SnapshotRequest = "Q3";

    /// <summary>A snapshot piece.</summary>
    public const string SnapshotResponse = "R3";

    /// <summary>A recovery request.</summary>
    public const string Inquiry = "I1";

    /// <summary>A recovery response.</summary>
    public const string Recollection = "A1";

    /// <summary>An end certificate share.</summary>
    public const string EndShare = "E1";

    /// <summary>An epoch handover.</summary>
    public const string EpochEnd = "E2";

    /// <summary>A challenge.</summary>
    public const string Hello = "H2";

    /// <summary>The answer to a challenge.</summary>
    public const string LinkProof = "L2";

    /// <summary>A part of a long frame.</summary>
    internal const string Fragment = "F1";

    /// <summary>A dissemination message, for peers that announce <see cref="LinkFeatures.Lanes"/>.</summary>
    internal const string Spread = "D1";

    /// <summary>Block checksums.</summary>
    internal const string Checksums = "X1";

    /// <summary>Whether the frame carries client commands or application state.</summary>
    internal static bool HasCommands(string manifest) =>
        manifest is Proposal or ForwardedProposal or Forward or BlockResponse or RangeResponse or SnapshotResponse or Spread;

    /// <summary>The manifests of whole messages that every peer supports.</summary>
    public static IReadOnlyList<string> All { get; } =
    [
        Proposal, Vote, Complaint, NextView, Status, ForwardedProposal, Inquiry, Recollection, EndShare, EpochEnd,
        Forward, BlockRequest, BlockResponse, RangeRequest, RangeResponse,
        CheckpointShare, CheckpointNotice, SnapshotRequest, SnapshotResponse, Hello, LinkProof,
    ];

    internal static IReadOnlyList<string> WithAnnounced { get; } = [.. All, Fragment, Spread, Checksums];
}

/// <summary>
/// Features that a replica announces in its handshake proof. A replica closes a connection on which it receives an unknown manifest.
/// </summary>
[Flags]
internal enum LinkFeatures : uint
{
    None = 0,
    Lanes = 2,

    /// <summary>Every replica reads checksums, but one of 0.7.0 sends them only to peers that say so.</summary>
    Checksums = 4,
}
