using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Predicts whether execution would deny the commands of one batch. It changes no state.</summary>
/// <remarks><paramref name="now"/> is the last block's time, so that a replica's wrong clock denies nothing.</remarks>
internal sealed class RightsCheck(
    ClientAccess access,
    Func<ClientGrant, ReadOnlySpan<byte>, string?> whyDenied,
    CommandBatch batch,
    ClientGrant? grant,
    DateTimeOffset? now)
{
    // The session's grant after the commands that were checked so far.
    private ClientGrant? _grant = grant;
    private bool _hasVerified;
    private int _presentations;

    public RightsVerdict Run(bool hasSessionExpired)
    {
        if (access.WhyNot(_grant, now) is null && _grant!.Rights.HasFlag(ClientRights.Write))
            return new RightsVerdict(RightsOutcome.MayWrite, batch.BodyDigest) { Grant = _grant };

        string? reason = null;
        var denied = 0;
        foreach (var command in batch)
        {
            if (WhyNot(command.Span) is not { } denial)
                continue;
            reason ??= denial;
            denied++;
        }

        // An invalid grant would be just as invalid in a new session.
        var onlyPresents = _presentations == batch.Count;
        var outcome = denied == 0 ? RightsOutcome.Allowed
            : hasSessionExpired && !onlyPresents ? RightsOutcome.SessionExpired
            : denied < batch.Count ? RightsOutcome.PartlyDenied
            : RightsOutcome.Denied;
        return new RightsVerdict(outcome, batch.BodyDigest, reason ?? "")
        {
            Grant = access.WhyNot(_grant, now) is null ? _grant : null,
            IsFinal = onlyPresents || (_grant is not null && access.HasEnded(_grant, now)),
        };
    }

    private string? WhyNot(ReadOnlySpan<byte> command) => !RightsCommand.Is(command)
        ? access.WhyNot(_grant, now) ?? AskMachine(command)
        : RightsCommand.ContentOf(command) switch
        {
            [RightsCommand.Use, .. var content] => WhyNotPresent(content),
            [RightsCommand.Revocation, .. var key] => access.WhyNotRevoke(_grant, now, key),
            _ => RightsCommand.Unknown,
        };

    private string? WhyNotPresent(ReadOnlySpan<byte> content)
    {
        _presentations++;
        // Concurrent queries of one client may each present its grant again.
        if (_grant is { Encoded: var used } && content.Length == BatchProof.SignatureSize + used.Length && content.EndsWith(used.Span))
            return access.WhyNot(_grant, now);
        if (_hasVerified)
            return RightsCommand.TooManyGrants;
        _hasVerified = true;
        var denial = access.WhyNotPresent(batch.Client, _grant, now, content, out var presented);
        if (denial is null)
            _grant = presented;
        return denial;
    }

    private string? AskMachine(ReadOnlySpan<byte> command)
    {
        try
        {
            return whyDenied(_grant!, command);
        }
        catch (Exception)
        {
            // A command that is in no block must not stop this replica. Execution decides, as it does without this check.
            return null;
        }
    }
}
