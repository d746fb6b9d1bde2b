using System.Buffers;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>
/// Finds the revocations that took effect in the blocks which a restore gives up. Anyone can get an attempt into a block, so the blocks run
/// again. Rights do not depend on the state machine, so no program is needed.
/// </summary>
internal static class DroppedRevocations
{
    public static List<Revocation> Of(RestorePlan plan, Genesis genesis, WorkProgress progress)
    {
        if (!plan.Descent.DropsRevocations || genesis.Limits.Authorities is null)
            return [];
        var state = OfflineState.CreateState(genesis, new KnownEpochs(genesis, plan.Epochs.Since(Epoch.Genesis)), new NoMachine());
        plan.Start.Snapshot?.LoadInto(state);
        ExecuteUpTo(plan.History.Last.Height);
        var kept = state.Revocations.ToHashSet();
        ExecuteUpTo(plan.Descent.Top.Height);
        return [.. state.Revocations.Except(kept)];

        void ExecuteUpTo(Height last)
        {
            var runs = Enumerable.Reverse(plan.Descent.AllRuns).Where(run => run.High > state.Height && run.Low <= last);
            foreach (var block in runs.SelectMany(run => run.Read()).Where(block => block.Height > state.Height && block.Height <= last))
            {
                state.Execute(block);
                progress.Count("searched for revocations", "blocks", block.Height.Number, plan.Descent.Top.Height.Number);
            }
        }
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
