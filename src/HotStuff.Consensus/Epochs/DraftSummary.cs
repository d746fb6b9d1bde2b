namespace HotStuff.Consensus;

/// <summary>What the host reads from a verified change, whose configuration the protocol cannot decode.</summary>
/// <param name="Digest">Identifies the change without its approvals.</param>
/// <param name="NeedsProgram">Whether it asks for rules that a validator's program may lack.</param>
internal sealed record DraftSummary(Digest Digest, bool NeedsProgram);
