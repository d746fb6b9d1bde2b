using HotStuff.Consensus;

namespace HotStuff.Signer;

/// <summary>
/// The signer's side of a connection to a node. Two threads serve it: while one waits for the disk, the other reads requests. This avoids
/// needless thread hand-offs.
/// </summary>
internal sealed class SignerConnection(Stream stream, SignerKeys keys, SigningQueue queue, HsmMonitor hsm, Action ended) : ISigningClient
{
    private readonly SignerFrameReader _reader = new(stream);
    private readonly SignerFrameWriter _writer = new(stream);
    private readonly Lock _reading = new();
    private bool _hasEnded;

    /// <summary>Serves the node until it disconnects or sends an invalid frame.</summary>
    public void Serve(SignerGreeting greeting)
    {
        _writer.Add(SignerFrameKind.Greeting, 0, greeting.Encode());
        _writer.Flush();
        using var workers = new HsmWorkers();
        var second = new Thread(() => Serve(workers)) { IsBackground = true, Name = "signer connection" };
        second.Start();
        Serve(workers);
        second.Join();
    }

    public void Reject(SignerFrameKind reason)
    {
        _writer.Add(reason, 0, []);
        _writer.Flush();
    }

    /// <summary>Rejects the node, and returns the keys that it says have replaced the lost ones, with the last epoch of those.</summary>
    public (byte[] Name, Epoch Last)? AskForSuccessor(SignerGreeting lost)
    {
        _writer.Add(SignerFrameKind.HsmUnavailable, 0, lost.Encode());
        _writer.Flush();
        return Read() is { Kind: SignerFrameKind.Find, Content: var content }
            && SignerFrame.DecodeEpoch(content.Span[ReplicaPublicKeys.NameSize..]) is { } last
                ? (content[..ReplicaPublicKeys.NameSize].ToArray(), last)
                : null;
    }

    public void Answer(uint id, Signature signature, SigningRefusal? refusal)
    {
        if (refusal is { } reason)
            _writer.Add(SignerFrameKind.Refused, id, [(byte)reason]);
        else
            _writer.Add(SignerFrameKind.Done, id, signature.Bytes.Span);
    }

    public void Flush() => _writer.Flush();

    public void Fail(HsmException problem) => hsm.Fail(problem);

    private void Serve(HsmWorkers workers)
    {
        while (ReadUntilRecorded(workers) is { } waiting)
            queue.Record(waiting);
    }

    /// <summary>Responds to requests until one needs the signing record, and returns that request; null after a disconnect.</summary>
    private SigningQueue.Waiting? ReadUntilRecorded(HsmWorkers workers)
    {
        lock (_reading)
        {
            while (!_hasEnded)
            {
                if (Read() is not { } frame)
                {
                    _hasEnded = true;
                    // A node that sees the close and reconnects at once must not be taken for a second node.
                    ended();
                    // Requests that are waiting for the disk no longer need a response.
                    stream.Dispose();
                    break;
                }

                var waiting = Take(frame, workers);
                // Flush, because the next step may block.
                if (waiting is not null || !_reader.HasNext)
                    _writer.Flush();
                if (waiting is not null)
                    return waiting;
            }

            return null;
        }
    }

    private SignerFrame? Read()
    {
        try
        {
            return _reader.Read() is { Kind: SignerFrameKind.Sign or SignerFrameKind.SignShare or SignerFrameKind.Find } frame
                && frame.Content.Length >= ReplicaPublicKeys.NameSize ? frame : null;
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            return null;
        }
    }

    /// <summary>Responds to a request, or returns the request if it needs the signing record.</summary>
    private SigningQueue.Waiting? Take(SignerFrame frame, HsmWorkers workers)
    {
        var id = frame.Id;
        var rest = frame.Content[ReplicaPublicKeys.NameSize..];
        var last = frame.Kind == SignerFrameKind.Find ? SignerFrame.DecodeEpoch(rest.Span) : null;
        var found = keys.Find(frame.Content.Span[..ReplicaPublicKeys.NameSize], last);
        if (frame.Kind == SignerFrameKind.Find && found is not null && !keys.AreStored(found))
            found = null;
        if (found is null || frame.Kind == SignerFrameKind.Find)
        {
            // An epoch must not start with keys that the token lacks. Once it has started, a refusal would stop the node.
            if (found is { IsInHsm: true } && last is null && found != keys.Current)
                Offload(workers, () => Answer(id, Signature.None, keys.AreUsable(found) ? null : SigningRefusal.UnknownKeys));
            else
                Answer(id, Signature.None, found is null ? SigningRefusal.UnknownKeys : null);
            return null;
        }

        var key = frame.Kind == SignerFrameKind.Sign ? SigningKey.Identity : SigningKey.Share;
        var request = new SigningRequest(id, found, key, rest.ToArray());
        if (!found.IsInHsm || StatementKind.Of(request.Statement) is { IsOfConsensus: true })
            return queue.Take(request, this);
        Offload(workers, () => queue.Take(request, this));
        return null;
    }

    private void Offload(HsmWorkers workers, Action respond) => workers.Run(() =>
    {
        respond();
        Flush();
    });
}
