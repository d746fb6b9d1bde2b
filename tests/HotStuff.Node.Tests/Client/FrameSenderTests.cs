using System.Buffers;
using Google.Protobuf;
using HotStuff.ClientProtocol;

namespace HotStuff.Client.Tests;

/// <summary>The sending side of a connection.</summary>
public class FrameSenderTests
{
    private static readonly StatusRequest Message = new() { Id = 300 };

    private static readonly int FrameSize = Frame.HeaderSize + Message.CalculateSize();

    private readonly FrameSender _sender = new(maxQueuedBytes: 3 * FrameSize);
    private readonly Connection _connection = new();

    [Fact]
    public void A_frame_is_on_the_connection_when_the_call_returns()
    {
        _ = _sender.RunAsync(_connection, CancellationToken.None);

        Assert.True(_sender.TrySend(FrameType.StatusRequest, Message));
        Assert.Equal((FrameSize, 0L), (_connection.Written, _sender.QueuedBytes));
    }

    [Fact]
    public void Held_frames_leave_in_one_write()
    {
        _ = _sender.RunAsync(_connection, CancellationToken.None);
        Assert.All(Enumerable.Range(0, 3), _ => Assert.True(_sender.TryHold(FrameType.StatusRequest, Message)));

        _sender.Flush();

        Assert.Equal((3 * FrameSize, 1), (_connection.Written, _connection.Writes));
    }

    [Fact]
    public void A_frame_sent_before_the_connection_exists_is_queued()
    {
        Assert.True(_sender.TrySend(FrameType.StatusRequest, Message));
        Assert.Equal(FrameSize, _sender.QueuedBytes);

        _ = _sender.RunAsync(_connection, CancellationToken.None);
        Assert.Equal(FrameSize, _connection.Written);
    }

    [Fact]
    public async Task While_the_other_side_does_not_read_frames_wait_up_to_the_bound_and_go_out_in_one_piece()
    {
        _connection.Gate = new TaskCompletionSource();
        var running = _sender.RunAsync(_connection, CancellationToken.None);
        Assert.All(Enumerable.Range(0, 3), _ => Assert.True(_sender.TrySend(FrameType.StatusRequest, Message)));
        Assert.False(_sender.TrySend(FrameType.StatusRequest, Message));

        _sender.Complete();
        _connection.Gate.SetResult();
        await running;

        Assert.Equal((3 * FrameSize, 2), (_connection.Written, _connection.Writes));
        Assert.False(_sender.TrySend(FrameType.StatusRequest, Message));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_sender_stops_on_cancellation_with_or_without_a_write_in_flight(bool isSending)
    {
        using var cancellation = new CancellationTokenSource();
        var running = _sender.RunAsync(_connection, cancellation.Token);
        _connection.Gate = isSending ? new TaskCompletionSource() : null;
        _sender.TrySend(FrameType.StatusRequest, Message);

        await cancellation.CancelAsync();
        await running;

        Assert.Equal(0, _sender.QueuedBytes);
        Assert.False(_sender.TrySend(FrameType.StatusRequest, Message));
    }

    [Fact]
    public void Frames_that_span_several_pieces_arrive_unchanged()
    {
        var (sender, expected) = (new FrameSender(int.MaxValue), new ArrayBufferWriter<byte>());
        // Sizes around that of a piece make pieces end inside headers, too.
        foreach (var size in Enumerable.Range((128 * 1024) - 16, 16).Concat([0, 1, 1_000_000, 0]))
        {
            var message = new Submit { Batch = ByteString.CopyFrom([.. Enumerable.Range(size, size).Select(i => (byte)i)]) };
            Assert.True(sender.TrySend(FrameType.Submit, message));
            Frame.Write(expected, FrameType.Submit, message, message.CalculateSize());
        }

        using var written = new MemoryStream();
        _ = sender.RunAsync(written, CancellationToken.None);

        Assert.True(expected.WrittenSpan.SequenceEqual(written.ToArray()));
        Assert.Equal((0, written.Length), (sender.QueuedBytes, sender.TakenBytes));
    }

    [Fact]
    public async Task A_failed_write_stops_the_sender_and_frees_its_queue()
    {
        _connection.Gate = new TaskCompletionSource();
        var running = _sender.RunAsync(_connection, CancellationToken.None);
        Assert.All(Enumerable.Range(0, 3), _ => Assert.True(_sender.TrySend(FrameType.StatusRequest, Message)));

        _connection.Gate.SetException(new IOException());
        await running;

        Assert.Equal(0, _sender.QueuedBytes);
        Assert.False(_sender.TrySend(FrameType.StatusRequest, Message));
    }

    private sealed class Connection : MemoryStream
    {
        public TaskCompletionSource? Gate { get; set; }

        public int Written { get; private set; }

        public int Writes { get; private set; }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (Gate is { } gate)
                await gate.Task.WaitAsync(cancellationToken);
            Written += buffer.Length;
            Writes++;
        }
    }
}
