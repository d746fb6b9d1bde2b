using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests.Support;

/// <summary>Chains of data format 1, whose clients do not sign their commands.</summary>
internal static class UnsignedChain
{
    public static (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Generate(
        string chain, int size, ProtocolLimits? limits, Func<int, ReplicaAddress>? address = null)
    {
        limits = (limits ?? ProtocolLimits.Oldest) with { SignedCommands = false, BatchDigests = false, PagedCheckpoints = false, TypedFormat = 1 };
        return KeyGenerator.CreateInAnyFormat(chain, size, new() { Protocol = "chained", Limits = limits }, address);
    }
}
