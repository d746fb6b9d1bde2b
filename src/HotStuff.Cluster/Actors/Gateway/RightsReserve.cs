using System.Runtime.InteropServices;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Lets a member beyond its command quota revoke keys, and open the sessions that queries need. Only the gateway actor uses it.
/// </summary>
/// <remarks>Each client key has a share, and administrators have a total of their own, so that a thief cannot use theirs up.</remarks>
internal sealed class RightsReserve(TimeProvider time)
{
    private const int MaxBytes = 1024 * 1024;
    private const int MaxBytesPerKey = 256 * 1024;

    // Only an epoch adds an owner.
    private readonly Dictionary<(string Owner, bool Administers), WindowBudget<string>> _budgets = [];

    public static bool Covers(CommandBatch batch)
    {
        foreach (var command in batch)
        {
            if (!RightsCommand.Is(command.Span))
                return false;
        }

        return true;
    }

    public bool TrySpend(ClientGrant grant, int batchBytes)
    {
        var group = (grant.Owner, grant.Rights.HasFlag(ClientRights.Administer));
        var budget = CollectionsMarshal.GetValueRefOrAddDefault(_budgets, group, out _) ??= new(MaxBytes, DenialBudget.Period, time);
        return budget.TrySpend(Convert.ToHexString(grant.ClientKey.Span), MaxBytesPerKey, (long)batchBytes + DenialBudget.BatchOverhead);
    }
}
