using HotStuff.Consensus;

namespace HotStuff.Signer;

/// <summary>
/// The signer's side of a connection to a node. Two threads serve it: while one waits for the disk, the other reads requests. This avoids
/// needless thread hand-offs.
/// </summary>
internal sealed class SignerConnection(Stream stream, SignerKeys keys, SigningQueue queue) : ISigningClient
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
        var second = new Thread(Serve) { IsBackground = true, Name = "signer connection" };
        second.Start();
        Serve();
        second.Join();
    }

    public void Reject()
    {
        _writer.Add(SignerFrameKind.Busy, 0, []);
        _writer.Flush();
    }

    /// <inheritdoc/>
    public void Answer(uint id, Signature signature, SigningRefusal? refusal)
    {
        if (refusal is { } reason)
            _writer.Add(SignerFrameKind.Refused, id, [(byte)reason]);
        else
            _writer.Add(SignerFrameKind.Done, id, signature.Bytes.Span);
    }

    /// <inheritdoc/>
    public void Flush() => _writer.Flush();

    private void Serve()
    {
        while (ReadUntilRecorded() is { } waiting)
            queue.Record(waiting);
    }

    /// <summary>Responds to requests until one needs the signing record, and returns that request; null after a disconnect.</summary>
    private SigningQueue.Waiting? ReadUntilRecorded()
    {
        lock (_reading)
        {
            while (!_hasEnded)
            {
                if (Read() is not { } frame)
                {
                    _hasEnded = true;
                    // Requests that are waiting for the disk no longer need a response.
                    stream.Dispose();
                    break;
                }

                var waiting = Take(frame);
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
    private SigningQueue.Waiting? Take(SignerFrame frame)
    {
        var rest = frame.Content[ReplicaPublicKeys.NameSize..];
        var last = frame.Kind == SignerFrameKind.Find ? SignerFrame.DecodeEpoch(rest.Span) : null;
        var found = keys.Find(frame.Content.Span[..ReplicaPublicKeys.NameSize], last);
        if (frame.Kind == SignerFrameKind.Find && found is not null && !keys.AreStored(found))
            found = null;
        if (found is null || frame.Kind == SignerFrameKind.Find)
        {
            Answer(frame.Id, Signature.None, found is null ? SigningRefusal.UnknownKeys : null);
            return null;
        }

        var key = frame.Kind == SignerFrameKind.Sign ? SigningKey.Identity : SigningKey.Share;
        return queue.Take(new SigningRequest(frame.Id, found, key, rest.ToArray()), this);
    }
}
