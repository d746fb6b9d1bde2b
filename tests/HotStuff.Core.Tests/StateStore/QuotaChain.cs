using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

/// <summary>Builds the blocks of a chain with three members, whose epochs change the storage quota.</summary>
internal sealed class QuotaChain
{
    public const int Members = 3;

    private static readonly ClientGrant[] Grants = [.. Enumerable.Range(1, Members).Select(member => ClientGrant.Create(
        Chains.Chain, [(byte)member, .. new byte[31]], new byte[32], "client", ClientRights.Read | ClientRights.Write, "", DateTimeOffset.MaxValue, Sign))];

    private readonly List<ProtocolLimits> _epochs;
    private readonly long[] _sequences = new long[Members];

    public QuotaChain(long? quota, bool isPaged = true) => _epochs =
        [StateReplica.Paged with { StorageQuota = quota, PagedCheckpoints = isPaged, Authorities = new(Grants.Select(grant => grant.Owner)) }];

    public ProtocolLimits Limits => _epochs[^1];

    public Block Last { get; private set; } = Chains.GenesisBlock;

    public DateTimeOffset Now => DateTimeOffset.UnixEpoch.AddSeconds(Last.Height.Number);

    public static long[] UsageIn(ReplicatedState state) => Array.ConvertAll(
        Grants, grant => state.Stored!.Store.Ledger?.Usage().Find(member => member.Owner == grant.Owner).Bytes ?? 0);

    public ReplicatedState NewState(IStateMachine machine) =>
        new(machine, _epochs[0], Chains.Chain, (_, _, _) => true) { LimitsIn = epoch => _epochs[(int)epoch.Number] };

    /// <summary>Returns the block that opens the new epoch.</summary>
    public Block SetQuota(long? quota)
    {
        _epochs.Add(Limits with { StorageQuota = quota });
        return Add([]);
    }

    public Block Next(int member, byte[] command)
    {
        var (client, first) = (new ClientId((UInt128)member + 1), _sequences[member] + 1);
        ReadOnlyMemory<byte>[] commands = first > 1 ? [command] : [RightsCommand.UseGrant(Chains.Chain, client, Grants[member], Sign), command];
        _sequences[member] += commands.Length;
        return Add([Formats.Default.CreateBatch(client, first, commands)]);
    }

    private static Signature Sign(byte[] statement) => new(new byte[BatchProof.SignatureSize]);

    private Block Add(CommandBatch[] batches) => Last = Formats.Default.CreateBlock(
        Chains.Chain,
        new Epoch(_epochs.Count - 1),
        new View(Last.View.Number + 1),
        Last.Height.Next,
        new ReplicaId(0),
        new QuorumCertificate(new VoteStatement(new Epoch(_epochs.Count - 1), Last.View, Last.Id, Phase.Generic), new Signature(new byte[] { 1 })),
        batches,
        time: Now);
}
