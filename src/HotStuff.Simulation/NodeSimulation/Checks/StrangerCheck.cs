using HotStuff.Cluster.Gateway;

namespace HotStuff.NodeSimulation;

/// <summary>Checks that the batches of a client without a grant stay out of blocks, apart from each gateway's budget for denials.</summary>
internal sealed class StrangerCheck(NodeWorld world)
{
    private readonly Dictionary<(BatchKey Key, Digest Commands), SimulatedProcess> _gateways = [];
    private readonly Dictionary<SimulatedProcess, long> _sent = [];
    private readonly Dictionary<SimulatedProcess, long> _committed = [];

    public void Sent(CommandBatch batch, SimulatedProcess gateway)
    {
        if (_gateways.TryAdd((batch.Key, batch.BodyDigest), gateway) && Add(_sent, gateway, batch) > 2 * DenialBudget.MaxBytesPerAddress)
            world.Count("batches far beyond a stranger's budget");
    }

    public void Committed(Block block)
    {
        foreach (var batch in block.Batches.Where(_ => _gateways.Count > 0))
        {
            if (_gateways.Remove((batch.Key, batch.BodyDigest), out var gateway)
                && Add(_committed, gateway, batch) is > DenialBudget.MaxBytesPerAddress and var bytes)
            {
                world.Fail(Checks.Rights, $"{gateway.Machine.Name} has let a client without a grant add {bytes} bytes to the chain");
            }
        }
    }

    private static long Add(Dictionary<SimulatedProcess, long> totals, SimulatedProcess gateway, CommandBatch batch) =>
        totals[gateway] = totals.GetValueOrDefault(gateway) + batch.Encoded.Length + DenialBudget.BatchOverhead;
}
