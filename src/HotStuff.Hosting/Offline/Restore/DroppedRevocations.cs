using System.Buffers;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>
/// Finds the revocations that a restore gives up: those in the newest state of each copy, less those in the restored state. Anyone can get
/// an attempt into a block, so the blocks after a checkpoint run again. Rights do not depend on the state machine, so no program is needed.
/// </summary>
internal sealed class DroppedRevocations(RestorePlan plan, CombinedBlocks blocks, Genesis genesis, WorkProgress progress)
{
    public static IEnumerable<Revocation> OfSalvagesAfter(Epoch kept, EpochChain reached) =>
        reached.All.Where(epoch => epoch.Epoch > kept).SelectMany(epoch => epoch.Limits.Revoked.All);

    /// <param name="reached">All epochs that are known to have begun. Their salvages list revocations too.</param>
    public List<Revocation> Find(EpochChain reached)
    {
        if (genesis.Limits.Authorities is null)
            return [];
        var shown = OfSalvagesAfter(plan.History.Last.Epoch, reached).ToList();
        if (plan.Descent.Top.Height > plan.History.Last.Height)
            shown.AddRange(At(plan.Descent, plan.Descent.Top.Height) ?? []);
        foreach (var copy in plan.Copies)
        {
            if (plan.HeadOf(copy) is not { } head || !IsApart(head))
                continue;
            var descent = new Descent(head, plan.Epochs, new RestoreOptions());
            descent.Run(blocks, plan.Copies.SelectMany(one => one.Snapshots).Select(RootOf).ToHashSet(), progress);
            if (At(descent, head.Height) is { } revoked)
                shown.AddRange(revoked);
            else
                copy.Note("no checkpoint leads to its last blocks, so their revocations are unknown: name those with --revoke");
        }

        return shown.Count == 0 ? [] : [.. shown.Except(At(plan.Descent, plan.History.Last.Height) ?? [])];
    }

    private static BlockId RootOf(CertifiedSnapshot snapshot) => snapshot.Checkpoint.Statement.Block;

    /// <summary>Whether a block is beyond a gap, or was abandoned by an earlier restore. Retired keys could forge a revocation.</summary>
    private bool IsApart(CertifiedBlock head) => !plan.Descent.Passes(head.Id) && !plan.Epochs.History.HasRetiredKeys(head.Epoch)
        && (head.Rank.CompareTo(plan.Descent.Top.Rank) > 0
            || head.Certificate.View > plan.Epochs.Find(head.Epoch.Next)?.Salvage?.From.View);

    /// <summary>The revocations after a block of a descent; null if that reaches no state.</summary>
    private List<Revocation>? At(Descent descent, Height last)
    {
        var snapshots = plan.Copies.SelectMany(copy => copy.Snapshots, (copy, snapshot) => (Copy: copy, Snapshot: snapshot))
            .Where(one => one.Snapshot.Checkpoint.Height <= last && descent.Passes(RootOf(one.Snapshot)) && IsCertified(one.Snapshot))
            .OrderByDescending(one => one.Snapshot.Checkpoint.Height);
        foreach (var (copy, snapshot) in snapshots)
        {
            var state = NewState();
            if (copy.Try(() => snapshot.LoadInto(state)))
                return Execute(state, descent, last);
        }

        return descent.Bottom == Height.Genesis ? Execute(NewState(), descent, last) : null;
    }

    private bool IsCertified(CertifiedSnapshot snapshot) => snapshot == plan.Start.Snapshot
        || (snapshot.Checkpoint.Statement.Epoch is var epoch && plan.Epochs.History.Knows(epoch)
            && !plan.Epochs.History.HasRetiredKeys(epoch)
            && plan.Epochs.UpTo(epoch).History.Candidate(new(snapshot.Checkpoint)) is not null);

    private ReplicatedState NewState() =>
        OfflineState.CreateState(genesis, new KnownEpochs(genesis, plan.Epochs.Since(Epoch.Genesis)), new NoMachine());

    private List<Revocation> Execute(ReplicatedState state, Descent descent, Height last)
    {
        var runs = Enumerable.Reverse(descent.AllRuns).Where(run => run.High > state.Height && run.Low <= last);
        foreach (var block in runs.SelectMany(run => run.Read()).Where(block => block.Height > state.Height && block.Height <= last))
        {
            state.Execute(block);
            progress.Count("searched for revocations", "blocks", block.Height.Number, last.Number);
        }

        return [.. state.Revocations];
    }

    private sealed class NoMachine : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result)
        {
        }

        public void Restore(Stream snapshot)
        {
        }

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Snapshot(IBufferWriter<byte> destination) => throw new NotSupportedException();

        public void Restore(ReadOnlySpan<byte> snapshot) => throw new NotSupportedException();
    }
}
