namespace HotStuff.Consensus;

/// <summary>
/// Stops a replica whose own code is about to break safety (docs/internals/protocol.md, "Checks in a running replica"). Votes and
/// proposals reach the signer only through this class, and every effect passes it.
/// </summary>
/// <remarks>
/// It keeps its own account of what was signed and written, and shares no decision with <see cref="SafetyRules"/>, so that one bug cannot
/// defeat both. Those rules reject every input that would fail a check here, so no peer can stop the replica.
/// </remarks>
internal sealed class SafetyGuard(SigningScope scope, IReplicaSigner signer, SafetyRecord stored, bool isTrusted)
{
    /// <summary>The start of every message about a violation.</summary>
    public const string Failure = "safety check failed";

    private SafetyRecord _written = stored;
    private VoteStatement? _lastVote = stored.LastVote?.Statement;

    // A view that was reserved before the start counts as used, because no block has the id of a reservation.
    private VoteStatement? _lastProposal = stored.LastProposal;

    // False while peers may hold signatures that the record lacks.
    private bool _isTrusted = isTrusted;
    private bool _hasEpochEnded;

    public Signature SignVote(VoteStatement vote)
    {
        CheckSigning("vote", vote, _lastVote);
        if (vote.View <= _written.HighestComplaint)
            Stop($"sign the vote {vote} after its complaint about {_written.HighestComplaint}");
        var signature = signer.SignShare(scope.Vote(vote));
        // If the signer refuses, the rules may still vote for another block.
        if (signature != Signature.None)
            _lastVote = vote;
        return signature;
    }

    public Signature SignProposal(VoteStatement proposal)
    {
        CheckSigning("proposal", proposal, _lastProposal);
        var signature = signer.Sign(scope.Proposal(proposal.Epoch, proposal.View, proposal.Block));
        if (signature != Signature.None)
            _lastProposal = proposal;
        return signature;
    }

    /// <summary>Checks the next effect. An exception ends the event, so none of that event's effects runs.</summary>
    public void Check(Effect effect)
    {
        switch (effect)
        {
            case Effect.Persist persist:
                _written = CheckRecord(persist.Record);
                break;
            case Effect.Send send:
                CheckWritten(send.Message);
                break;
            case Effect.Broadcast broadcast:
                CheckWritten(broadcast.Message);
                break;
            case Effect.Echo echo:
                CheckWritten(echo.Message);
                break;
            case Effect.TrustRecord trust:
                _isTrusted = trust.IsLatest;
                break;
            case Effect.BeginEpoch:
                _hasEpochEnded = true;
                break;
        }
    }

    /// <summary>Returns a record that is about to be written, unless a restart from it would forget a promise.</summary>
    public SafetyRecord CheckRecord(SafetyRecord record)
    {
        if (record.Lock.View < _written.Lock.View)
            Stop($"lower its lock from {_written.Lock.View} to {record.Lock.View}");
        if (record.HighestComplaint < _written.HighestComplaint)
            Stop($"forget its complaint about {_written.HighestComplaint}");
        if (record.LastVote?.Statement != _lastVote)
            Stop($"forget its vote {_lastVote}");
        if (_lastProposal is { } proposal && !(record.LastProposal?.View >= proposal.View))
            Stop($"forget its proposal {proposal}");
        return record;
    }

    private void CheckSigning(string kind, VoteStatement next, VoteStatement? last)
    {
        if (_hasEpochEnded || next.Epoch != _written.Epoch)
            Stop($"sign the {kind} {next} outside its epoch");
        if (!_isTrusted)
            Stop($"sign the {kind} {next} during recovery");
        if (next.View <= _written.Floor)
            Stop($"sign the {kind} {next} although it may have lost signatures up to {_written.Floor}");
        if (next.Step <= last?.Step && next != last)
            Stop($"sign the {kind} {next} after the {kind} {last}");
    }

    private void CheckWritten(ConsensusMessage message)
    {
        if (!IsWritten(message))
            Stop($"send a {message.GetType().Name} that no written safety record covers");
    }

    private bool IsWritten(ConsensusMessage? message) => message switch
    {
        Vote vote => vote.Statement.Step <= _written.LastVote?.Statement.Step,
        Proposal proposal => proposal.Block.View <= _written.LastProposal?.View,
        Complaint complaint => complaint.Statement.View <= _written.HighestComplaint && IsWritten(complaint.LastVote),
        ViewStatus status => status.Complaint.Statement.View <= _written.HighestComplaint,
        _ => true,
    };

    private void Stop(string violation)
    {
        throw new InvalidOperationException(
            $"{Failure}: in epoch {_written.Epoch.Number}, {signer.Replica} was about to {violation}. Keep the data directory, "
            + "and see \"A safety check failed\" in docs/operate/troubleshooting.md");
    }
}
