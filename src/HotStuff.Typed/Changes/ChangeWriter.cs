namespace HotStuff.Typed;

/// <summary>Commits the writes of the rules, and adds them to the change feed.</summary>
internal sealed class ChangeWriter(Declarations declarations, MachineState state, UndoLog undo)
{
    private readonly ChangeEncoding _encoding = new(declarations);
    private readonly OldestChanges _oldest = new(state.Store);
    private uint _checksum;
    private uint _feedChecksum;

    /// <summary>Called before each commit with its number in the feed or 0, its cause, its call and its response.</summary>
    public Action<long, ChangeCause, ReadOnlySpan<byte>, ReadOnlySpan<byte>>? Committing { get; set; }

    public StoredContract Contract { get; } = new(declarations, state);

    public void CommitChange(ChangeCause cause, ReadOnlySpan<byte> call, ReadOnlySpan<byte> answer)
    {
        if (state.Clock.Phase == VersionPhase.Indexing)
            new NewIndexes(declarations, state).FollowCommand();
        undo.Add(call.Length + answer.Length);
        Committing?.Invoke(state.Clock.LastChange + 1, cause, call, answer);
        Commit();
        var change = state.Format.EncodeChange(_encoding, cause, call, answer);
        _feedChecksum = Checksum.Append(_feedChecksum, change);
        state.Room.Add(Journal.SizeOf(change));
        state.Format.MakeRoomInFeed(change, cause);
        Journal.Add(state.Store, _oldest, ref state.Clock, change);
        state.LastRun = (WasRepeated: false, state.Clock.LastChange);
    }

    /// <summary>Commits writes of a version's start that subscribers do not see.</summary>
    public void CommitUnlisted()
    {
        Committing?.Invoke(0, ChangeCause.VersionStart, VersionStarter.CallOf(state.Version), "null"u8);
        Commit();
    }

    /// <inheritdoc cref="IStoredMachine.TakeWritesChecksum"/>
    public uint TakeChecksum() => Interlocked.Exchange(ref _checksum, 0);

    /// <summary>The checksum of the changes since the last call. Only they have timers' results, and writes that change nothing.</summary>
    public uint TakeFeedChecksum() => Interlocked.Exchange(ref _feedChecksum, 0);

    private void Commit()
    {
        _checksum = state.Tables.AppendChanges(_checksum);
        state.Tables.Commit(state.Tracker is { } tracker ? tracker.PayerOf : null);
        state.Room.AddWrites();
        Contract.NoteWrites();
    }
}
