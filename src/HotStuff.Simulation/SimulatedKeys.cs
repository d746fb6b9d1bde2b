namespace HotStuff.Simulation;

/// <summary>The keys of a simulated committee.</summary>
internal sealed record SimulatedKeys(Committee Committee, IReadOnlyList<IReplicaSigner> Signers, Func<MessageVerifier> CreateVerifier)
{
    /// <summary>Makes verifiers for later epochs; null where keys do not change.</summary>
    internal Func<Committee, QuorumCertificate, MessageVerifier>? Verifiers { get; private init; }

    /// <summary>Creates fast <see cref="ModelScheme"/> keys.</summary>
    public static SimulatedKeys Model(int size) => Model(size, signedCommands: false);

    /// <summary>Creates fast <see cref="ModelScheme"/> keys, optionally requiring <see cref="ModelClientSigner"/> signatures.</summary>
    public static SimulatedKeys Model(int size, bool signedCommands) => Model(size, signedCommands, Resilience.OneThird);

    internal static SimulatedKeys Model(int size, bool signedCommands, Resilience resilience)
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

    /// <summary>Creates real keys for one of <see cref="SignatureSuites.Names"/> and one of <see cref="ProtocolRules.Names"/>.</summary>
    public static SimulatedKeys Real(int size, bool signedCommands, string signatures = "ed25519", string protocol = "chained")
    {
        var limits = ProtocolLimits.Oldest with { SignedCommands = signedCommands };
        var (genesis, keys) =
            KeyGenerator.CreateInAnyFormat("simulated", size, new() { Protocol = protocol, Signatures = signatures, Limits = limits });
#pragma warning disable RS0030 // For simulated replicas, which ignore an epoch's certificates once they know its end.
        return new SimulatedKeys(genesis.Committee, [.. keys.Select(key => key.CreateSigner())], () => new MessageVerifier(genesis));
#pragma warning restore RS0030
    }

    private static MessageVerifier VerifierOf(Committee committee, QuorumCertificate? opening, bool signedCommands) => new(
        committee,
        new ModelScheme(committee),
        new ModelIdentityKeys(),
        signedCommands ? new ModelClientKeys() : null,
        opening,
        new ModelEpochs(committee));
}
