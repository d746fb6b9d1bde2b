namespace HotStuff.Simulation;

/// <summary>A message in flight. Verification is deterministic, so its receivers share the result.</summary>
/// <remarks>Forwarded commands name no sender; real nodes learn it from the authenticated link.</remarks>
internal sealed class Posted(object message, ReplicaId? sender = null)
{
    private MessageVerifier? _verifier;
    private ReplicaEvent? _event;
    private Refusal _refusal;

    /// <summary>See <see cref="Envelope.Message"/>.</summary>
    public object Message => message;

    /// <summary>The request or response, if this is a catch-up message.</summary>
    public SyncPacket? Sync { get; init; }

    public ReplicaEvent? Open(MessageVerifier verifier, out Refusal refusal)
    {
        // Verify again if the receiver is in another epoch than the previous receiver. Each epoch has its own verifier, which rejects
        // earlier epoch changes.
        if (_verifier != verifier)
            Verify(verifier);
        refusal = _refusal;
        return _event;
    }

    private void Verify(MessageVerifier verifier)
    {
        _verifier = verifier;
        if (message is Effect.Forward passed)
        {
            var reasons = passed.Batches.Select(batch => verifier.Verify(new Unverified<CommandBatch>(batch)).Reason);
            var reason = reasons.FirstOrDefault(reason => reason is not null);
            _refusal = reason ?? default;
            _event = reason is null ? new ReplicaEvent.CommandsArrived(passed.Batches, IsForwarded: true) { ForwardedBy = sender } : null;
        }
        else
        {
            _event = verifier.Open((ConsensusMessage)message, out _refusal);
        }
    }
}
