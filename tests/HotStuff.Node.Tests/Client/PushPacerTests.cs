using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;

namespace HotStuff.Client.Tests;

public sealed class PushPacerTests
{
    [Fact]
    public void A_few_pages_leave_at_once_and_the_others_after_a_pause_that_delays_no_result()
    {
        var time = new ManualTime();
        using var pacer = new PushPacer(new InlineRuntime(time));
        var connections = Enumerable.Range(0, 100).Select(_ => new FrameSender(maxQueuedBytes: 1000)).ToList();
        connections.ForEach(connection => _ = connection.RunAsync(Stream.Null, CancellationToken.None));

        for (var block = 0; block < 2; block++)
        {
            Assert.All(connections, connection => Assert.True(pacer.TrySend(connection, new Push())));
            Assert.Equal(PushPacer.MaxUnpaced, connections.Count(connection => connection.QueuedBytes == 0));

            connections[^1].TrySend(FrameType.Replies, new Replies());
            Assert.Equal(0, connections[^1].QueuedBytes);

            time.Advance(PushPacer.Interval);
            Assert.All(connections, connection => Assert.Equal(0, connection.QueuedBytes));
        }
    }

    private sealed class InlineRuntime(TimeProvider time) : HostRuntime
    {
        public override TimeProvider Time => time;

        public override void Queue(IThreadPoolWorkItem work) => work.Execute();
    }
}
