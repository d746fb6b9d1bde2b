namespace HotStuff.Simulation;

/// <summary>A simulated epoch's configuration.</summary>
/// <param name="Committee">The validators.</param>
/// <param name="Rules">The protocol variant.</param>
/// <param name="Leaders">The leader election.</param>
/// <param name="Verifier">Shared, because verification is independent of the receiver.</param>
internal sealed record SimulatedEpoch(Committee Committee, IProtocolRules Rules, ILeaderElection Leaders, MessageVerifier Verifier)
{
    internal ProtocolLimits Limits { get; init; } = ProtocolLimits.Oldest;
}

/// <summary>The epochs that any replica has begun.</summary>
internal sealed class SimulatedEpochs(
    SimulatedEpoch first, Func<Committee, ILeaderElection> leaders, Func<string, IProtocolRules> rules, SimulatedKeys keys)
{
    private readonly List<SimulatedEpoch> _all = [first];
    private readonly List<EndCertificate> _ends = [];

    public SimulatedEpoch Latest => _all[^1];

    public SimulatedEpoch At(Epoch epoch) => _all[(int)epoch.Number];

    /// <exception cref="InvariantBrokenException">Another replica ended the epoch differently.</exception>
    public SimulatedEpoch After(EndCertificate end, Block closing)
    {
        var number = (int)end.Epoch.Number;
        if (number < _ends.Count)
        {
            return _ends[number].Statement == end.Statement
                ? _all[number + 1]
                : throw new InvariantBrokenException("OneSuccessor", $"{end} and {_ends[number]}");
        }

        var change = EpochChange.In(closing) ?? throw new InvariantBrokenException("OneSuccessor", $"{closing} orders no change");
        var ending = At(end.Epoch);
        var (committee, protocol) = ModelEpochs.TryRead(ending.Committee, change)
            ?? throw new InvariantBrokenException("OneSuccessor", $"{closing} orders a change that nobody can read");
        _ends.Add(end);
        var verifiers = keys.Verifiers ?? throw new InvalidOperationException("real keys are for one epoch");
        _all.Add(new SimulatedEpoch(committee, rules(protocol), leaders(committee), verifiers(committee, end.Opening))
        {
            Limits = ModelEpochs.BlockCommandsOf(change) is { } max ? ending.Limits with { MaxBlockCommands = max } : ending.Limits,
        });
        return Latest;
    }
}
