using HotStuff.ClientProtocol;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Tracks which replicas owe a reply to one request. A replica gets the request again only after it has replied or reconnected, because
/// an honest one answers every query on a living connection, and a copy would only wait behind the first. Thread-safe.
/// </summary>
internal abstract class OpenRequest(EpochLinks replicas)
{
    // The connection on which each replica was last asked.
    private readonly FrameSender?[] _askedOn = new FrameSender?[replicas.Committee.Size];
    private Func<ReplicaLink, bool> _trySend = _ => false;
    private ReplicaSet _answered;
    private ReplicaSet? _listed;
    private TaskCompletionSource? _waiter;
    private int _enough;

    public EpochLinks Replicas => replicas;

    public abstract bool IsDecided { get; }

    /// <summary>The replicas that have replied since they were last asked, and before the request was decided.</summary>
    public ReplicaSet Answered
    {
        get
        {
            lock (Gate)
                return _answered;
        }
    }

    protected Lock Gate { get; } = new();

    /// <summary>Begins a round. The replicas that are not <paramref name="listed"/> are asked when those have decided nothing.</summary>
    public void Ask(Func<ReplicaLink, bool> trySend, ReplicaSet? listed = null)
    {
        lock (Gate)
        {
            if (IsDecided)
                return;
            for (var position = 0; position < _askedOn.Length; position++)
                _askedOn[position] = _answered.Contains(position) ? null : _askedOn[position];
            (_trySend, _listed, _answered) = (trySend, listed, default);
            Update();
        }
    }

    /// <summary>Ends the head start of the listed replicas.</summary>
    public void AskOthers()
    {
        lock (Gate)
        {
            _listed = null;
            Update();
        }
    }

    /// <summary>Asks the replicas that lack the request, and ends a wait that is over. Call it when a link has changed.</summary>
    public void Update()
    {
        lock (Gate)
        {
            var isAwaited = !IsDecided && AskMissing();
            if (!IsDecided && _listed is not null && (!isAwaited || _answered.Count >= _listed.Value.Count))
            {
                _listed = null;
                isAwaited = AskMissing();
            }

            if (!isAwaited || _answered.Count >= _enough)
                _waiter?.TrySetResult();
        }
    }

    /// <summary>Completes when the request is decided, this many replicas have replied, or no reply is expected any more.</summary>
    public Task WhenAnswered(int enough = int.MaxValue)
    {
        lock (Gate)
        {
            (_waiter, _enough) = (new(TaskCreationOptions.RunContinuationsAsynchronously), enough);
            Update();
            return _waiter.Task;
        }
    }

    /// <summary>Once f+1 replicas have replied, the query is not merely slow, so the others' replies are overdue.</summary>
    public void NoteOverdue()
    {
        lock (Gate)
        {
            for (var position = 0; position < _askedOn.Length && _answered.Count >= replicas.Committee.MinWitnesses; position++)
            {
                if (Owes(position))
                    replicas.All[position].Silence.NoteOverdue();
            }
        }
    }

    /// <summary>Lets the silent replicas be asked again, in case they have dropped the request. False if there are none.</summary>
    public bool TryForgetSilent()
    {
        lock (Gate)
        {
            var silent = Enumerable.Range(0, _askedOn.Length).Where(one => Owes(one) && !IsAwaited(replicas.All[one])).ToList();
            silent.ForEach(position => _askedOn[position] = null);
            return silent.Count > 0;
        }
    }

    /// <summary>Whether a replica's reply is worth waiting for.</summary>
    protected virtual bool IsAwaited(ReplicaLink link) => true;

    /// <summary>False unless this is the replica's first reply in the round. Runs under <see cref="Gate"/>.</summary>
    protected bool TryNoteReply(int position)
    {
        if (position < 0 || _answered.Contains(position) || IsDecided)
            return false;
        _answered.Add(position);
        return true;
    }

    private bool Owes(int position) =>
        !_answered.Contains(position) && _askedOn[position] is { } sender && sender == replicas.All[position].Sender;

    /// <summary>Returns whether a reply is awaited.</summary>
    private bool AskMissing()
    {
        var isAwaited = false;
        for (var position = 0; position < _askedOn.Length; position++)
        {
            var link = replicas.All[position];
            var isMissing = !_answered.Contains(position) && !Owes(position) && _listed?.Contains(position) != false;
            if (isMissing && link.Sender is { } sender && _trySend(link))
                _askedOn[position] = sender;
            isAwaited |= Owes(position) && IsAwaited(link);
        }

        return isAwaited;
    }
}
