namespace HotStuff.Simulation;

/// <summary>The keys of a simulated committee.</summary>
internal sealed record SimulatedKeys(Committee Committee, IReadOnlyList<IReplicaSigner> Signers, Func<MessageVerifier> CreateVerifier)
{
    /// <summary>Makes verifiers for later epochs; null where keys do not change.</summary>
    internal Func<Committee, QuorumCertificate, MessageVerifier>? Verifiers { get; private init; }

    /// <summary>Creates fast <see cref="ModelScheme"/> keys, optionally requiring <see cref="ModelClientSigner"/> signatures.</summary>
    public static SimulatedKeys Model(int size, bool signedCommands = false, Resilience resilience = Resilience.OneThird)
    {
        var committee = new Committee(new ChainId(Digest.Of("simulated"u8)), Epoch.Genesis, size) { Resilience = resilience };
        return new SimulatedKeys(
            committee,
            [.. committee.Validators.Select(id => new ModelSigner(id))],
            () => VerifierOf(committee, opening: null, signedCommands))
        {
            Verifiers = (next, opening) => VerifierOf(next, opening, signedCommands),
        };
    }

    private static MessageVerifier VerifierOf(Committee committee, QuorumCertificate? opening, bool signedCommands) => new(
        committee,
        new ModelScheme(committee),
        new ModelIdentityKeys(),
        signedCommands ? new ModelClientKeys() : null,
        opening,
        new ModelEpochs(committee));
}
