namespace HotStuff.Typed;

/// <summary>Commits the writes of the rules, and adds them to the change feed.</summary>
internal sealed class ChangeWriter(Declarations declarations, MachineState state, UndoLog undo)
{
    private readonly ChangeEncoding _encoding = new(declarations);
    private uint _checksum;

    public void CommitChange(ChangeCause cause, ReadOnlySpan<byte> call, ReadOnlySpan<byte> answer)
    {
        var change = state.Format.EncodeChange(_encoding, cause, call, answer);
        if (state.Clock.Phase == VersionPhase.Indexing)
            new NewIndexes(declarations, state).FollowCommand();
        undo.Add(change.Length);
        CommitUnlisted();
        state.Format.MakeRoomInFeed(change, cause);
        Journal.Add(state.Store, ref state.Clock, change);
        state.LastRun = (WasRepeated: false, state.Clock.LastChange);
    }

    /// <summary>Commits writes that subscribers do not see.</summary>
    public void CommitUnlisted()
    {
        _checksum = state.Tables.AppendChanges(_checksum);
        state.Tables.Commit();
    }

    /// <inheritdoc cref="IStoredMachine.TakeWritesChecksum"/>
    public uint TakeChecksum() => Interlocked.Exchange(ref _checksum, 0);
}
