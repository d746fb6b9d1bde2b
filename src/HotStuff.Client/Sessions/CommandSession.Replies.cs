using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <content>Replies and rejections.</content>
internal sealed partial class CommandSession
{
    public void Replied(ReplicaLink link, Replies replies) => CountReplies(link, replies, link.Deliveries);

    public void Rejected(ReplicaLink link, Rejected rejected)
    {
        if (rejected.FirstSequence > CommandSegment.MaxSequence || rejected.Count > int.MaxValue)
            return;

        var deliveries = link.Deliveries;
        lock (_lock)
        {
            _rejections++;
            if (_window.Find((long)rejected.FirstSequence, (int)rejected.Count) is not { } segment)
                return;

            if (rejected.IsPostponement())
            {
                segment.WasOverloaded |= _segments.TryPostpone(segment, link, TimeSpan.FromMilliseconds(rejected.RetryAfterMs));
                return;
            }

            var position = _links.Current.PositionOf(link);
            if (position < 0 || (Format.HasSignedCommands && WireValues.Digest(rejected.Commands) != segment.Commands))
                return;
            _segments.TryPostpone(segment, link, TimeSpan.Zero);
            if (rejected.Reason == ClientProtocol.Rejected.Types.Reason.Expired)
                SignAgain(segment, position, WireValues.Height(rejected.Height));
            else
                Refuse(segment, position, deliveries);
            Flush();
        }

        deliveries.Flush(_delivering);
    }

    /// <summary>Counts replies signed by a validator in the client's epoch. Replies of later epochs wait.</summary>
    private void CountReplies(ReplicaLink link, Replies replies, Deliveries deliveries)
    {
        if (_identity is not { } identity || BufferIfEarly(link, replies))
            return;
        // Read the time before verification, during which the command may be decided and the client become idle.
        var received = _time.GetTimestamp();
        var current = _links.Current;
        var position = current.PositionOf(link);
        if (position < 0 || WireValues.Epoch(replies.Epoch) != current.Epoch)
        {
            Interlocked.Increment(ref _repliesNotNeeded);
            return;
        }

        if (Read(identity.Client, replies) is not { } batch)
        {
            Interlocked.Increment(ref _badSignatures);
            return;
        }

        if (!IsNeeded(batch))
        {
            Interlocked.Increment(ref _repliesNotNeeded);
            return;
        }

        var statement = Statement(current.Epoch, link.Replica, identity.Client, batch);
        if (!current.Configuration.Identities.Verify(link.Replica, statement, new Signature(replies.Signature.Memory)))
        {
            Interlocked.Increment(ref _badSignatures);
            return;
        }

        lock (_lock)
        {
            // Meanwhile a new session may have reused the sequence numbers, or a new epoch may have begun.
            if (identity != _identity || current != _links.Current)
                return;

            _repliesCounted++;
            _usedAt = Math.Max(_usedAt, received);
            _links.Suggest(link.Replica, replies.HasNextProposer ? replies.NextProposer : null);
            if (batch is [.., { Execution: { } execution }])
                _heights.Report(position, execution.Height);
            for (var i = 0; i < batch.Length; i++)
            {
                if (_window.Find(batch[i].FirstSequence, batch[i].Count) is { Receipt: { } wanted } segment)
                    wanted.Add(segment, current.Epoch, link.Replica, new Signature(replies.Signature.Memory), batch, i);
                _window.Vote(position, batch[i], deliveries);
            }

            if (_window.IsSpent && Format.ExpiresSessions)
                Renew(deliveries);
            Admit();
            Flush();
        }

        deliveries.Flush(_delivering);
    }

    private SegmentResults[]? Read(ClientId client, Replies replies)
    {
        var batch = new SegmentResults[replies.Segments.Count];
        for (var i = 0; i < batch.Length; i++)
        {
            var segment = replies.Segments[i];
            var results = Format.HasReceipts ? WireValues.SignedResults(client, segment) : WireValues.Results(client, segment);
            if (results is null)
                return null;
            batch[i] = results;
        }

        return batch;
    }

    private byte[] Statement(Epoch epoch, ReplicaId replica, ClientId client, SegmentResults[] batch) => Format.HasReceipts
        ? SignedBytes.Reply(_options.Genesis.ChainId, epoch, replica, client, SegmentResults.ReceiptsOf(batch))
        : SignedBytes.Reply(_options.Genesis.ChainId, replica, client, SegmentResults.DigestOf(batch));

    private bool IsNeeded(SegmentResults[] batch)
    {
        lock (_lock)
        {
            foreach (var results in batch)
            {
                if (_window.Needs(results))
                    return true;
            }

            return false;
        }
    }

    // Everything below runs under the lock.
    private void SignAgain(PendingSegment segment, int position, Height height)
    {
        _heights.Report(position, height);
        _identity!.Refresh(segment, height);
    }

    /// <summary>
    /// Ends the session once f+1 replicas reject a batch: replicas execute at most one window of commands beyond a gap in the sequence
    /// numbers.
    /// </summary>
    /// <remarks>
    /// The outcome of the batch stays unknown. A rejection concerns one copy under the current limits. An earlier copy may have run, and a
    /// faulty gateway can keep its copy until an epoch allows it.
    /// </remarks>
    private void Refuse(PendingSegment segment, int position, Deliveries deliveries)
    {
        segment.RefusedBy.Add(position);
        if (segment.RefusedBy.Count < Committee.OneHonest)
            return;

        _window.Fail(segment, ClientFailure.SessionExpired, isFinal: true, deliveries);
        if (Format.ExpiresSessions)
            Renew(deliveries);
        else
            _ended ??= Failures.Gap(segment.FirstSequence, segment.Count);
        Admit();
    }
}
