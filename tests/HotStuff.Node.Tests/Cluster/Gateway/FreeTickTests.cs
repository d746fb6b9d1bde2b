using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Typed;

namespace HotStuff.Cluster.Tests;

public sealed class FreeTickTests
{
    [Fact]
    public void Ticks_at_the_pace_of_a_host_use_none_of_its_history_quota_but_faster_ones_do()
    {
        using var key = new ClientKey(Signatures.Ed25519Keys.Import(HostRuntime.Default.RandomBytes(32)));
        using var session = ClientSigner.Create(default, Height.Genesis);
        var limits = ChainOptions.Default.Limits with { Authorities = new([$"{key}"]), HistoryQuota = 1 << 20 };
        var state = new ReplicatedState(new Timed(), limits, default, new ClientKeys().Verify);
        var now = DateTimeOffset.UnixEpoch.AddYears(1);
        var grant = ClientGrant.Create(default, key.PublicKey.Span, key.PublicKey.Span, "host", ClientRights.Write, "", now.AddDays(1), bytes => key.Sign(bytes));
        Assert.True(UsedAfter(0, RightsCommand.UseGrant(default, session.Client, grant, bytes => key.Sign(bytes))) > 0);

        Assert.Equal((0, 0), (UsedAfter(60_000, Envelope.Tick), UsedAfter(50, Envelope.Tick)));
        Assert.True(UsedAfter(49, Envelope.Tick) > CommandLedger.BlockOverhead);

        long UsedAfter(int milliseconds, byte[] command)
        {
            (now, var height) = (now.AddMilliseconds(milliseconds), state.Height.Next);
            var batch = CommandBatch.Create(default, session, height.Number, new Height(100), [command]);
            state.Execute(Block.Create(default, Epoch.Genesis, new View(height.Number), height, now, default, Block.GenesisCertificate(default), [batch], [], true));
            return state.CommandLedger!.UsedBy($"{key}", now);
        }
    }

    private sealed class Timed : TypedStateMachine;
}
