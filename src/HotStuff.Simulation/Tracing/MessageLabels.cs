using System.Text.Json;
using HotStuff.Sync;

namespace HotStuff.Simulation;

/// <summary>Message labels for traces, named as in the papers.</summary>
internal sealed class MessageLabels(IProtocolRules rules)
{
    /// <summary>Labels a message.</summary>
    public string Of(object message) => message switch
    {
        Proposal proposal => Proposed(proposal),
        Vote vote => $"{VoteName(vote.Statement.Phase)} {vote.Statement.View} {Of(vote.Statement.Block)}",
        Complaint complaint =>
            $"COMPLAINT {complaint.Statement.View}"
            + $"{(complaint.LastVote is { } vote ? $" + {VoteName(vote.Statement.Phase)} {vote.Statement.View}" : "")}",
        NextView { TimeoutCertificate: { } certificate } next =>
            $"NEXT-VIEW {certificate.View.Next}: TC {certificate.View}, {Of(next.HighQc)}",
        NextView next => $"{CertificateMessage(next.HighQc.Statement.Phase)} {Of(next.HighQc)}",
        Effect.Forward forward => $"COMMANDS {string.Join(' ', forward.Batches.Select(Of))}",
        Inquiry => "INQUIRY",
        ForwardedProposal forwarded => $"FORWARDED {Proposed(forwarded.Proposal)}",
        ViewStatus status =>
            $"STATUS {status.View}: {(status.Signed.Last is { } last ? $"voted {last.View} {Of(last.Block)}" : "no vote")}",
        EndShare share => $"END {share.Epoch} {Of(share.Statement.Closing)}",
        EpochEnd end => $"EPOCH-END {end.Epoch} {Of(end.Handover.End.Statement.Closing)}",
        Recollection recollection => $"RECOLLECTION {(Latest(recollection.Held) is { } view ? $"of {view}" : "of nothing")}",
        Effect.FetchBlocks fetch => $"FETCH {Of(fetch.Head)}",
        SyncMessage sync => Of(sync),
        LaneBatch batch => $"LANE {Of(batch.Batch)}",
        LaneWatermarks => "MARKS",
        CompactProposal proposal => $"SHORT PROPOSAL of {proposal.Order.Length} batches",
        PartsRequest request => $"GET PARTS {Of(request.Block)}",
        Parts parts => $"PARTS {Of(parts.Block)}",
        _ => message.GetType().Name,
    };

    internal string Of(Envelope envelope) => Of(envelope.Sync ?? envelope.Message);

    private static string Of(SyncMessage message) => message switch
    {
        SyncRequest.Blocks blocks when blocks.Head == default => "GET CHECKPOINT",
        SyncRequest.Blocks blocks => $"FETCH {Of(blocks.Head)}",
        SyncRequest.Range range => $"FETCH {range.Count} from {range.First}",
        SyncRequest.Manifest { Piece: int.MaxValue } => "KEEP SNAPSHOT",
        SyncRequest.Manifest manifest => $"GET MANIFEST {manifest.Piece}",
        SyncRequest.Chunk chunk => $"GET CHUNK {chunk.Index}",
        SyncResponse.Blocks { Checkpoint.Value: { } checkpoint } => $"CHECKPOINT {checkpoint.Height}",
        SyncResponse.Blocks { NewestFirst: [var newest, ..] all } => $"{all.Length} BLOCKS up to {newest.Value.Height}",
        SyncResponse.Range { OldestFirst: [.., var newest] all } => $"{all.Length} BLOCKS up to {newest.Value.Height}",
        SyncResponse.Piece { Bytes.IsEmpty: false } => "PIECE",
        _ => "NOT HERE",
    };

    /// <summary>The kind of a message in the JSON of a replay page.</summary>
    internal static string PageKindOf(object message) => message switch
    {
        Effect.Forward => "commands",
        NextView { TimeoutCertificate: not null } => "timeoutCertificate",
        LaneWatermarks => "laneMarks",
        CompactProposal => "shortProposal",
        _ => JsonNamingPolicy.CamelCase.ConvertName(message.GetType().Name),
    };

    /// <summary>The class by which faults select a message.</summary>
    internal static MessageKind KindOf(object message) => message switch
    {
        Proposal or ForwardedProposal or CompactProposal => MessageKind.Proposal,
        Vote => MessageKind.Vote,
        Complaint or ViewStatus => MessageKind.Complaint,
        NextView => MessageKind.NextView,
        Effect.FetchBlocks => MessageKind.Fetch,
        Inquiry => MessageKind.Inquiry,
        Recollection => MessageKind.Recollection,
        EndShare or EpochEnd => MessageKind.End,
        _ => MessageKind.Commands,
    };

    internal static string Of(CommandBatch batch) => EpochChange.IsChange(batch)
        ? $"change to {EpochChange.NextOf(batch)}"
        : $"{(batch.Client.Value <= int.MaxValue ? $"c{batch.Client.Value}" : batch.Client)}:{batch.FirstSequence}"
            + $"{(batch.Count > 1 ? $"-{batch.FirstSequence + batch.Count - 1}" : "")}";

    internal static string Of(BlockId block) => block.ToString()[..6];

    internal static string Of(Block block) =>
        $"{Of(block.Id)} of {block.View}{(block.IsEmpty ? "" : $" with {string.Join(' ', block.Batches.Select(Of))}")}";

    internal static string Of(SafetyRecord record) =>
        $"{(record.LastVote is { } vote ? $"vote {vote.Statement.Step}" : "no vote")}, lock {record.Lock.Step}, QC {record.HighQc.Step}"
        + (record.HighestComplaint > View.Genesis ? $", complaint {record.HighestComplaint}" : "");

    internal static string Of(EntryReason reason) => reason switch
    {
        EntryReason.QuorumCertificate => " by QC",
        EntryReason.TimeoutCertificate => " by TC",
        _ => "",
    };

    private static View? Latest(HeldSignatures held) =>
        ((View?[])[held.Vote?.Statement.View, held.Complaint?.Statement.View, held.Proposal?.Statement.View]).Max();

    private static string Of(QuorumCertificate certificate) => certificate.Statement.Phase == Phase.Status
        ? $"STATUSES {certificate.View} {Of(certificate.Block)}"
        : $"QC {certificate.Step} {Of(certificate.Block)}";

    private static string VoteName(Phase phase) => phase switch
    {
        Phase.Prepare => "PREPARE vote",
        Phase.PreCommit => "PRE-COMMIT vote",
        Phase.Commit => "COMMIT vote",
        _ => "VOTE",
    };

    // Paper, algorithm 2: the message that announces a phase's certificate has the name of the next phase.
    private static string CertificateMessage(Phase phase) => phase switch
    {
        Phase.Prepare => "PRE-COMMIT",
        Phase.PreCommit => "COMMIT",
        Phase.Commit => "DECIDE",
        _ => "NEXT-VIEW",
    };

    private string Proposed(Proposal proposal)
    {
        var block = proposal.Block;
        var name = rules.Name switch { "basic" => "PREPARE", "chained" => "GENERIC", _ => "PROPOSAL" };
        var decides = rules.Name == "basic" && block.Justify.Statement.Phase == Phase.Commit ? $"DECIDE {Of(block.Parent)}, " : "";
        return $"{decides}{name} {block.View} {Of(block.Id)} on {(block.Justify.View == View.Genesis ? "genesis" : Of(block.Justify))}";
    }
}
