using Google.Protobuf;
using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;

namespace HotStuff.Client.Tests;

public sealed class FrameConnectionTests
{
    private const int MaxBytes = 200_000;

    [Fact]
    public async Task Frames_arrive_in_order_and_unwrapped_and_a_truncated_one_counts_as_the_end()
    {
        var large = new BackupReply { Parts = { ByteString.CopyFrom(new byte[150_000]) } };
        var welcome = new Welcome { Height = 7 };
        var signed = RawClient.Encode(FrameType.Signed, new Signed { Type = (uint)FrameType.Welcome, Message = welcome.ToByteString() });
        await using var connection = Receiving([.. RawClient.Encode(FrameType.BackupReply, large), .. signed, .. signed[..^1]]);

        var (type, message) = Assert.NotNull(await connection.ReceiveAsync(MaxBytes, CancellationToken.None));
        Assert.Equal((FrameType.BackupReply, large), (type, FrameConnection.Parse(Parsers.BackupReply, message)));
        (type, message) = Assert.NotNull(await connection.ReceiveAsync(MaxBytes, CancellationToken.None));
        Assert.Equal((FrameType.Welcome, welcome), (type, FrameConnection.Parse(Parsers.Welcome, message)));
        Assert.Null(await connection.ReceiveAsync(MaxBytes, CancellationToken.None));
    }

    [Theory]
    [InlineData(new byte[] { 0, 4, 0, 0, (byte)FrameType.Welcome })]
    [InlineData(new byte[] { 0, 0, 0, 2, (byte)FrameType.Signed, 0xFF })]
    public async Task An_oversized_or_malformed_frame_fails_the_connection(byte[] received)
    {
        await using var connection = Receiving(received);

        await Assert.ThrowsAsync<IOException>(() => connection.ReceiveAsync(MaxBytes, CancellationToken.None));
    }

    [Fact]
    public async Task A_refusal_fails_the_connection_with_its_reason()
    {
        await using var connection = Receiving(RawClient.Encode(FrameType.Refused, new Refused { Reason = Refused.Types.Reason.TlsRequired }));

        await Assert.ThrowsAsync<IOException>(() => connection.ReceiveAsync(MaxBytes, CancellationToken.None));

        Assert.Equal(Refused.Types.Reason.TlsRequired, connection.Refusal);
    }

    private static FrameConnection Receiving(byte[] bytes) => new(new MemoryStream(bytes));
}
