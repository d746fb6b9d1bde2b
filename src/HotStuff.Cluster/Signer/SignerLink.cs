using HotStuff.Consensus;

namespace HotStuff.Signer;

/// <summary>
/// A node's link to its signer process. Requests are pipelined, and each blocks its caller. After a reconnect, unanswered requests are
/// resent, which is safe because signing is deterministic.
/// </summary>
/// <remarks>
/// One caller reads the responses for all callers, so a response wakes no unrelated thread. Once that caller has its own response, another
/// caller becomes the reader.
/// </remarks>
internal sealed class SignerLink : IDisposable
{
    public static readonly Backoff Pauses = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(500);

    // Longer than ResponseTimeout, so that the clients of a token that is merely slow still get their responses.
    private static readonly TimeSpan HangTimeout = TimeSpan.FromSeconds(5);

    // Far above the number of threads that a node signs on while the signer is responsive.
    private const int MaxWaiting = 64;

    private readonly SignerAccess _access;
    private readonly SignerGreeting _expected;
    private readonly Lock _lock = new();
    private readonly SortedDictionary<uint, SignerCall> _calls = [];
    private readonly CancellationTokenSource _ending = new();
    private readonly AutoResetEvent _lost = new(initialState: false);
    private readonly Thread _thread;
    private Task _probe = Task.CompletedTask;
    private SignerSession? _session;
    private bool _isRead;
    private string? _problem;
    private uint _lastId;
    private bool _waits = true;
    private int _isDisposed;

    public SignerLink(SignerAccess access, SignerSession session)
    {
        _access = access;
        _expected = session.Greeting;
        _session = session;
        Keys = session.Greeting.Keys;
        _thread = new Thread(KeepConnected) { IsBackground = true, Name = "signer" };
        _thread.Start();
    }

    /// <summary>Called with the reason when the signer becomes unavailable, and with null when it returns.</summary>
    public Action<string?>? Changed { get; set; }

    public Action<SigningRefusal>? Refused { get; set; }

    /// <summary>The keys that the node signs with. A restarted signer may have lost them.</summary>
    public ReplicaPublicKeys Keys { get; set; }

    public SignerAddress Address => _access.Address;

    /// <summary>A one-line reason why the node is waiting for the signer; null if it is not waiting.</summary>
    public string? Problem
    {
        get
        {
            lock (_lock)
                return _problem ?? (HasWaited(ResponseTimeout) ? $"the signer at {Address} does not answer" : null);
        }
    }

    /// <summary>
    /// Sends a request and blocks for the response; null if abandoned. Only urgent requests wait for an unavailable or overloaded signer.
    /// </summary>
    public SignerAnswer? Ask(SignerFrameKind kind, ReadOnlySpan<byte> keys, ReadOnlySpan<byte> statement, bool isUrgent)
    {
        var call = new SignerCall(kind, [.. keys, .. statement]);
        SignerSession? session;
        uint id;
        lock (_lock)
        {
            session = _session;
            if ((session is null && !(_waits && isUrgent)) || (!isUrgent && (_calls.Count >= MaxWaiting || HasWaited(HangTimeout))))
                return null;
            id = ++_lastId;
            _calls.Add(id, call);
            if (session is not null && !_isRead)
            {
                _isRead = true;
                call.MakeReader();
            }
        }

        if (session is not null)
        {
            session.Writer.Add(kind, id, call.Content);
            session.Writer.Flush();
        }

        while (call.Wait())
            ReadUntil(() => call.HasEnded);
        return call.Answer;
    }

    /// <summary>Stops waiting for an unavailable signer, at node shutdown.</summary>
    public void StopWaiting()
    {
        lock (_lock)
        {
            _waits = false;
            if (_session is null)
                GiveUp();
        }
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) != 0)
            return;
        _ending.Cancel();
        StopWaiting();
        lock (_lock)
            _session?.Stream.Dispose();
        _lost.Set();
        _thread.Join();
        lock (_lock)
            GiveUp();
        _ending.Dispose();
        _lost.Dispose();
    }

    /// <summary>Dispatches responses until done or disconnected, then gives up the reader role. The caller must hold that role.</summary>
    private void ReadUntil(Func<bool> isDone)
    {
        SignerSession session;
        lock (_lock)
        {
            if (_session is null)
                return;
            session = _session;
        }

        while (!isDone())
        {
            if (TryRead(session) is not var (id, answer))
            {
                Lose(session);
                return;
            }

            SignerCall? call;
            lock (_lock)
                _calls.Remove(id, out call);
            call?.End(answer);
        }

        lock (_lock)
            PickNextReader();
    }

    private static (uint Id, SignerAnswer Answer)? TryRead(SignerSession session)
    {
        try
        {
            return session.Reader.Read() is { } frame && SignerAnswer.TryRead(frame) is { } answer ? (frame.Id, answer) : null;
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            return null;
        }
    }

    private bool HasWaited(TimeSpan time) => _calls.Values.Any(call => call.Age > time);

    private void PickNextReader()
    {
        _isRead = _calls.Count > 0;
        if (_isRead)
            _calls.First().Value.MakeReader();
    }

    /// <summary>Drops the session and wakes the thread that reconnects.</summary>
    private void Lose(SignerSession session)
    {
        session.Stream.Dispose();
        lock (_lock)
        {
            (_session, _isRead) = (null, false);
            if (!_waits)
                GiveUp();
        }

        _lost.Set();
    }

    private void KeepConnected()
    {
        while (!_ending.IsCancellationRequested)
        {
            if (!_lost.WaitOne(IdleInterval))
                LookAfterIdle();
            else if (!_ending.IsCancellationRequested)
                Reconnect();
            ProbeKeys();
        }
    }

    /// <summary>
    /// Asks a connected signer whether it has the missing keys by now, because an idle node signs nothing and would not find out. The
    /// request may block until this thread reconnects, so it runs on another thread.
    /// </summary>
    private void ProbeKeys()
    {
        lock (_lock)
        {
            if (_session is null || _problem is null || !_probe.IsCompleted || _ending.IsCancellationRequested)
                return;
        }

        _probe = Task.Run(() =>
        {
            if (Ask(SignerFrameKind.Find, Keys.Name.Span, SignerFrame.Encode(null), isUrgent: false) is { Refusal: null })
                Report(null);
        });
    }

    /// <summary>Detects a disconnect on an idle link, where no caller is reading.</summary>
    private void LookAfterIdle()
    {
        lock (_lock)
        {
            if (_isRead || _session is not { HasSomethingToRead: true })
                return;
            _isRead = true;
        }

        // The pending bytes may be TLS control data, followed later by a caller's response.
        ReadUntil(() => false);
    }

    private void Reconnect()
    {
        for (var pause = Pauses.First; !_ending.IsCancellationRequested; pause = Pauses.After(pause))
        {
            try
            {
                var session = _access.ConnectAsync(_ending.Token).GetAwaiter().GetResult();
                if (session.Greeting.Chain == _expected.Chain && session.Greeting.Replica == _expected.Replica)
                {
                    Resume(session);
                    return;
                }

                session.Stream.Dispose();
                Report($"the signer at {Address} now signs for {session.Greeting.Replica} on chain {session.Greeting.Chain}");
            }
            catch (SignerUnavailableException away)
            {
                Report(away.Message);
            }
            catch (OperationCanceledException)
            {
                return;
            }

            _ending.Token.WaitHandle.WaitOne(pause);
        }
    }

    /// <summary>Resends unanswered requests in order.</summary>
    private void Resume(SignerSession session)
    {
        lock (_lock)
        {
            _session = session;
            foreach (var (id, call) in _calls)
                session.Writer.Add(call.Kind, id, call.Content);
            session.Writer.Flush();
            PickNextReader();
        }

        Report(session.Greeting.Keys == Keys
            ? null
            : $"the signer at {Address} lacks the keys of the current epoch: replace its key file with the file that has them");
    }

    /// <summary>Records the problem, and reports only changes of availability.</summary>
    private void Report(string? problem)
    {
        bool hasChanged;
        lock (_lock)
        {
            hasChanged = problem is null != _problem is null;
            _problem = problem;
        }

        if (hasChanged)
            Changed?.Invoke(problem);
    }

    private void GiveUp()
    {
        foreach (var call in _calls.Values)
            call.End(null);
        _calls.Clear();
    }
}
