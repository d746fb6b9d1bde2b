using HotStuff.Consensus;
using HotStuff.Consensus.Tests;

namespace HotStuff.Typed.Tests;

public sealed class SnapshotIntervalTests
{
    [Theory]
    [InlineData(true, 2, 505, true)]
    [InlineData(true, 2, 502, false)]
    [InlineData(true, 1, 4_000, false)]
    [InlineData(false, 2, 4_000, false)]
    [InlineData(true, Latest.Format, 505, true)]
    [InlineData(true, Latest.Format, 502, false)]
    [InlineData(false, Latest.Format, 4_000, false)]
    public void From_format_2_a_typed_command_counts_128_bytes_more(bool isTyped, int format, int commands, bool isDue)
    {
        var limits = Formats.Default.Limits with { SnapshotBytes = 64 * 1024, TypedFormat = format };
        var state = new ReplicatedState(isTyped ? new Old.Shop() : new KeyValueStore(), limits);
        var batch = Formats.Default.CreateBatch(new ClientId(1), 1, Enumerable.Repeat<ReadOnlyMemory<byte>>(Envelope.Tick, commands).ToArray());
        var parent = new QuorumCertificate(new VoteStatement(Epoch.Genesis, default, default, Phase.Generic), new Signature(new byte[] { 1 }));

        state.Execute(Formats.Default.CreateBlock(default, Epoch.Genesis, new View(1), Height.Genesis.Next, new ReplicaId(0), parent, [batch]));

        Assert.Equal(isDue, state.IsSnapshotDue);
    }
}
