using HotStuff.Cluster;

namespace HotStuff.Laboratory;

/// <summary>The input of <c>Page/replay.js</c>. Times are virtual milliseconds since the start.</summary>
/// <remarks>
/// Lists are chronological, messages by send time. A frame covers one replica at one instant. <paramref name="Command"/> reproduces the
/// run.
/// </remarks>
internal sealed record ReplayTrace(
    string Title,
    string Command,
    double Duration,
    ReplayCluster Cluster,
    IReadOnlyList<FeedFrame> Frames,
    IReadOnlyList<ReplayMessage> Messages,
    IReadOnlyList<ReplayNote> Notes);

/// <summary>The simulated counterpart of <c>/api/v1/cluster</c>.</summary>
/// <remarks>The chain id is hexadecimal. <paramref name="Replicas"/> includes twins; <paramref name="N"/> does not.</remarks>
internal sealed record ReplayCluster(
    string Chain, string Protocol, string Signatures, string Leaders, int N, int F, int Quorum, IReadOnlyList<ReplayMember> Replicas);

/// <summary>A node, numbered from 0. A twin's name ends in a prime.</summary>
internal sealed record ReplayMember(int Id, string Name);

/// <summary>A message from one node to another.</summary>
/// <param name="At">Send time.</param>
/// <param name="Heard">Arrival time; null if lost or the receiver was down.</param>
/// <param name="From">The sender's number.</param>
/// <param name="To">The receiver's number.</param>
/// <param name="Kind">The message's type in camel case, <c>commands</c>, or <c>timeoutCertificate</c>.</param>
/// <param name="View">The message's view, or 0.</param>
/// <param name="Text">The label.</param>
internal sealed record ReplayMessage(double At, double? Heard, int From, int To, string Kind, long View, string Text);

/// <summary>An annotation on the timeline.</summary>
/// <param name="At">The time.</param>
/// <param name="Replica">The affected node; null for global and client events.</param>
/// <param name="Kind"><c>crash</c>, <c>start</c>, <c>client</c>, <c>gst</c>, <c>fault</c> or <c>violation</c>.</param>
/// <param name="Text">The description.</param>
internal sealed record ReplayNote(double At, int? Replica, string Kind, string Text);
