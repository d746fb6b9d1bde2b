using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Signer;

/// <summary>
/// Signs statements that are consistent with the signing record. The record is fsynced before a signature is sent, and waiting requests
/// share one fsync. Owns the record file. Thread-safe.
/// </summary>
internal sealed class SigningQueue(ChainId chain, SigningRecordFile file, CountedLog log) : IDisposable
{
    /// <summary>Maximum number of requests waiting for an fsync, far above a node's number of signing threads.</summary>
    internal const int MaxWaiting = 1024;

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ManualResetEventSlim _hasCapacity = new(initialState: true);
    private List<Waiting> _waiting = [];
    private bool _isWriting;

    /// <summary>
    /// Faults when the signing record cannot be written. Statements that need the record are no longer signed after that.
    /// </summary>
    public Task WhenFailed => _failed.Task;

    /// <summary>
    /// Returns the request if it needs <see cref="Record"/>. Otherwise buffers the response for the caller to flush, and returns null.
    /// </summary>
    public Waiting? Take(SigningRequest request, ISigningClient client)
    {
        var kind = StatementKind.Of(request.Statement);
        if (WhyNot(kind, request) is { } refusal)
            Refuse(kind, refusal);
        else if (kind!.Policy == SigningPolicy.Free)
            request.SignFor(client);
        else if (RecordedStatement.TryRead(chain, kind, request.Statement) is { } statement)
            return new Waiting(kind, statement, request, client);
        else
            Refuse(kind, SigningRefusal.UnknownStatement);
        return null;

        void Refuse(StatementKind? kind, SigningRefusal refusal)
        {
            Log(kind, refusal);
            client.Answer(request.Id, Signature.None, refusal);
        }
    }

    /// <summary>
    /// Records a request and responds to it. If another thread is writing, queues the request for that thread's next fsync. Blocks while
    /// the queue is full.
    /// </summary>
    public void Record(Waiting waiting)
    {
        _hasCapacity.Wait();
        lock (_lock)
        {
            if (_failed.Task.IsCompleted)
                return;
            _waiting.Add(waiting);
            if (_waiting.Count >= MaxWaiting)
                _hasCapacity.Reset();
            if (_isWriting)
                return;
            _isWriting = true;
        }

        try
        {
            while (NextBatch() is { } batch)
                Sign(batch);
        }
        catch (IOException problem)
        {
            // Writing stops permanently, and the process exits.
            _failed.TrySetException(problem);
            _hasCapacity.Set();
        }
    }

    /// <summary>Closes the record. No request may follow.</summary>
    public void Dispose()
    {
        file.Dispose();
        _hasCapacity.Dispose();
    }

    private SigningRefusal? WhyNot(StatementKind? kind, SigningRequest request) =>
        kind is null || kind.Key != request.Key ? SigningRefusal.UnknownStatement
        : !StatementKind.IsOf(chain, request.Statement) ? SigningRefusal.OtherChain
        : kind.Policy == SigningPolicy.Withheld ? SigningRefusal.LeftToOperators
        : null;

    private void Log(StatementKind? kind, SigningRefusal refusal) =>
        log.Note($"refused: {kind?.Name ?? "unknown statement"}: {refusal.Describe()}");

    private List<Waiting>? NextBatch()
    {
        lock (_lock)
        {
            _isWriting = _waiting.Count > 0;
            if (!_isWriting)
                return null;
            (var batch, _waiting) = (_waiting, []);
            _hasCapacity.Set();
            return batch;
        }
    }

    private void Sign(List<Waiting> batch)
    {
        var record = file.Record;
        var refusals = new SigningRefusal?[batch.Count];
        for (var i = 0; i < batch.Count; i++)
            refusals[i] = record.Add(batch[i].Statement, out record);
        if (!ReferenceEquals(record, file.Record))
            file.Write(record);

        for (var i = 0; i < batch.Count; i++)
        {
            var (kind, _, request, client) = batch[i];
            if (refusals[i] is { } refusal)
            {
                Log(kind, refusal);
                client.Answer(request.Id, Signature.None, refusal);
            }
            else
            {
                request.SignFor(client);
            }
        }

        foreach (var client in batch.Select(waiting => waiting.Client).Distinct())
            client.Flush();
    }

    /// <summary>A request that needs the record.</summary>
    internal sealed record Waiting(StatementKind Kind, RecordedStatement Statement, SigningRequest Request, ISigningClient Client);
}

/// <summary>A node's request for a signature over untrusted bytes.</summary>
internal sealed record SigningRequest(uint Id, ReplicaSigner Keys, SigningKey Key, byte[] Statement)
{
    /// <summary>Signs without any check.</summary>
    public void SignFor(ISigningClient client)
    {
        try
        {
            client.Answer(Id, Key == SigningKey.Share ? Keys.SignShare(Statement) : Keys.Sign(Statement), null);
        }
        catch (HsmException problem)
        {
            client.Fail(problem);
        }
    }
}

/// <summary>Receives responses from any thread. Must not throw.</summary>
internal interface ISigningClient
{
    /// <summary>Sends a signature or a refusal, possibly buffered until <see cref="Flush"/>.</summary>
    void Answer(uint id, Signature signature, SigningRefusal? refusal);

    /// <summary>Ends the connection without a response.</summary>
    void Fail(HsmException problem);

    void Flush();
}
