using HotStuff.PrivateValues;

namespace HotStuff.TestKit;

/// <summary>
/// Private values in an <see cref="IWorkload"/>. The rules never see a value's bytes, so these calls send only what a host records on the
/// chain. The simulation needs <see cref="FaultSimulationOptions.Authorities"/>.
/// </summary>
public static class SimulatedValues
{
    private const int Length = 256;

    /// <summary>Shares a value of 256 bytes as the client's member, like <see cref="PrivateValueClient.ShareAsync"/>.</summary>
    /// <param name="client">A client of the simulation.</param>
    /// <param name="random">The workload's source of random choices.</param>
    /// <param name="readers">The names or ids of members, or <see cref="PrivateValueClient.AllMembers"/>.</param>
    /// <param name="eraseAt">When the value is erased, by the chain's time; null for never.</param>
    public static async Task<PrivateValue> SimulateShareAsync(
        this TypedClient client, Random random, IEnumerable<string> readers, DateTimeOffset? eraseAt = null)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(random);
        ArgumentNullException.ThrowIfNull(readers);
        var commitment = new byte[ValueRow.CommitmentBytes];
        random.NextBytes(commitment);
        var until = eraseAt is { } time ? DateTimeOffset.FromUnixTimeMilliseconds(time.ToUnixTimeMilliseconds()) : eraseAt;
        var sender = (await client.QueryAsync(new GetPrivatePeers())).Self;
        var value = new NewValue(Ids.PackFrom(commitment.AsSpan(0, Ids.Bytes).ToArray(), client.Client), commitment, Length, until);
        var registration = await client.SendAsync(new RegisterPrivateValues([.. readers], [value]));
        return registration.Rejections is [var rejection]
            ? throw Refusals.Of(rejection.Problem!.Value, rejection.Detail!)
            : new PrivateValue(value.Id, sender, registration.Readers, Length, Convert.ToHexStringLower(commitment), until);
    }

    /// <summary>Acts as the host of the client's member: it becomes a holder of the value, or confirms the value's erasure.</summary>
    public static async Task SimulateDeliveryAsync(this TypedClient client, PrivateValue value)
    {
        await CallerContext.LeaveAsync();
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(value);
        await client.SendAsync(new AcknowledgePrivateValues(value.Sender, [value.Id]));
        await client.SendAsync(new ConfirmPrivateErasures(value.Sender, [value.Id]));
    }
}
