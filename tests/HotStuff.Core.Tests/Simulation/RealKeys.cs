#pragma warning disable IDE0005 // Two projects compile this file, each with other global usings.
using HotStuff.Consensus;
using HotStuff.Crypto;
#pragma warning restore IDE0005

namespace HotStuff.Simulation;

/// <summary>Real signatures for a simulated committee.</summary>
internal static class RealKeys
{
    /// <summary>Creates real keys for one of <see cref="SignatureSuites.Names"/> and one of <see cref="ProtocolRules.Names"/>.</summary>
    public static SimulatedKeys Create(int size, bool signedCommands, string signatures = "ed25519", string protocol = "chained")
    {
        var limits = ProtocolLimits.Oldest with { SignedCommands = signedCommands };
        var (genesis, keys) =
            KeyGenerator.CreateInAnyFormat("simulated", size, new() { Protocol = protocol, Signatures = signatures, Limits = limits });
        return new SimulatedKeys(genesis.Committee, [.. keys.Select(key => key.CreateSigner())], () => new MessageVerifier(genesis));
    }
}
