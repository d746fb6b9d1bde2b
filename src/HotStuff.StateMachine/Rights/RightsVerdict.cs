using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>What one replica's state says about the rights of a batch. That state may lag behind the chain.</summary>
/// <param name="Outcome">What would happen to the batch.</param>
/// <param name="Commands">The digest of the checked commands.</param>
/// <param name="Reason">The first denial, in the words of execution.</param>
internal sealed record RightsVerdict(RightsOutcome Outcome, Digest Commands, string Reason = "")
{
    public Epoch Epoch { get; init; }

    public Height Height { get; init; }

    /// <summary>The valid grant that the session has, or that the batch presents.</summary>
    public ClientGrant? Grant { get; init; }

    public string? Owner => Grant?.Owner;

    /// <summary>Whether no later epoch can let the commands reach the state machine.</summary>
    public bool IsFinal { get; init; }

    public bool IsAllowed => Outcome is RightsOutcome.MayWrite or RightsOutcome.Allowed;
}

internal enum RightsOutcome
{
    /// <summary>The session may write, so its commands are not checked: it could fill blocks with allowed ones just as well.</summary>
    MayWrite,

    /// <summary>Every command is allowed.</summary>
    Allowed,

    /// <summary>Some commands are allowed, and some are denied.</summary>
    PartlyDenied,

    /// <summary>Every command is denied.</summary>
    Denied,

    /// <summary>The session may have been evicted together with its grant, and the commands may have run before that.</summary>
    SessionExpired,
}
