using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Offline;

/// <summary>The state on which a restored replica executes its blocks. Both are null for the initial state.</summary>
internal sealed record StartingState(ChainCopy? Copy, CertifiedSnapshot? Snapshot)
{
    public Height Height => Snapshot?.Checkpoint.Height ?? Height.Genesis;
}

/// <summary>Chooses a <see cref="StartingState"/> among the snapshots of all copies.</summary>
internal sealed class StateChoice
{
    private readonly List<StartingState> _signed = [];
    private readonly ChainHistory _history;
    private readonly ChainCopy? _trusted;
    private readonly WorkProgress _progress;

    public StateChoice(IReadOnlyList<ChainCopy> copies, ChainHistory history, ChainCopy? trusted, WorkProgress progress)
    {
        (_history, _trusted, _progress) = (history, trusted, progress);
        foreach (var (copy, snapshot) in copies.SelectMany(copy => copy.Snapshots, (copy, snapshot) => (copy, snapshot)))
        {
            if (CheckpointClaim.Of(history, new(snapshot.Checkpoint)) is not null)
                _signed.Add(new StartingState(copy, snapshot));
            else
                copy.Note($"its checkpoint at height {snapshot.Checkpoint.Height.Number} is forged or was abandoned");
        }
    }

    public IEnumerable<BlockId> Roots => _signed.Select(RootOf);

    /// <summary>
    /// The best intact state below the kept block; null if there is none. A state that needs no trust comes first. Next comes one that
    /// the archives reach, so that an audit finds no gap before the restored node's first block. Last, the newest is the fastest.
    /// </summary>
    public StartingState? For(Descent descent, Height? archived) => On(descent)
        .Concat(descent is { Kept: not null, Bottom.Number: 0 } ? [new StartingState(null, null)] : [])
        .Where(state => !NeedsTrust(state) || state.Copy == _trusted)
        .OrderBy(state => (NeedsTrust(state), state.Height > archived?.Next, -state.Height.Number))
        .FirstOrDefault(IsIntact);

    /// <summary>Why <see cref="For"/> has found nothing.</summary>
    public string WhyNone(Descent descent) =>
        On(descent).Where(state => NeedsTrust(state) && state.Copy != _trusted).Select(state => state.Copy!.Name)
            .Distinct(StringComparer.Ordinal).ToList() is [_, ..] names
            ? $"only retired keys certify the state in {string.Join(", ", names)}, so it could be forged: add a newer backup or an "
                + "archive from block 1, or name a copy that you kept yourself with --trust"
            : $"block {descent.Bottom.Number - 1} is missing, and no usable checkpoint replaces it: add a backup or an archive that has it";

    private static BlockId RootOf(StartingState state) => state.Snapshot!.Checkpoint.Statement.Block;

    private IEnumerable<StartingState> On(Descent descent) =>
        _signed.Where(state => state.Height <= descent.Kept?.Height && descent.Passes(RootOf(state)));

    // Blocks do not cover the state, so retired keys can certify a false one for a true block.
    private bool NeedsTrust(StartingState state) =>
        state.Snapshot is { } snapshot && _history.HasRetiredKeys(snapshot.Checkpoint.Statement.Epoch);

    private bool IsIntact(StartingState state) => state is not ({ } copy, { } snapshot) || copy.Try(() =>
    {
        var bytes = 0L;
        foreach (var record in snapshot.ReadAll())
            _progress.Bytes("verified", bytes += record.Content.Length);
    });
}
