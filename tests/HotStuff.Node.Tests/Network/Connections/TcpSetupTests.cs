using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace HotStuff.Network.Tests;

public sealed class TcpSetupTests
{
    [Fact]
    public async Task Dialed_and_accepted_connections_are_probed_within_seconds()
    {
        using var pair = await Pair.ConnectAsync();

        Assert.All([pair.Dialed, pair.Accepted], socket =>
        {
            Assert.True(socket.NoDelay);
            Assert.NotEqual(0, (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive)!);
            if (OperatingSystem.IsLinux())
                Assert.Equal(5, socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
        });
    }

    [Fact]
    public void An_option_that_the_system_rejects_is_left_out()
    {
        Action<Socket> known = socket => socket.NoDelay = true;

        Assert.Equal([known], TcpSetup.Supported([socket => socket.SetRawSocketOption((int)ProtocolType.Tcp, 9999, new byte[4]), known]));
    }

    [Theory]
    [InlineData(1, 0, 12_000, 12_000, true)]
    [InlineData(0, 3, 12_000, 12_000, true)]
    [InlineData(5, 0, 60_000, 11_000, false)]
    [InlineData(5, 0, 11_000, 60_000, false)]
    [InlineData(0, 2, 120_000, 120_000, false)]
    public void Only_a_silent_peer_that_owes_an_acknowledgement_is_dead(byte retransmits, byte probes, int noData, int noAck, bool isDead)
    {
        byte[] info = [1, 0, retransmits, probes, .. new byte[48], .. BitConverter.GetBytes(noData), .. BitConverter.GetBytes(noAck)];

        Assert.Equal(isDead, LinuxTcpWatch.IsDead(info));
        Assert.False(LinuxTcpWatch.IsDead(info.AsSpan(0, 4)));
    }

    // One test, because each case waits for the kernel's clock.
    [PlatformFact(Needs.Linux)]
    [Trait("Run", "long")]
    public async Task Connections_whose_packets_are_lost_end_and_those_that_are_idle_or_not_read_stay()
    {
        using var idle = await Pair.ConnectAsync();
        using var unread = await Pair.ConnectAsync();
        await using var writer = new NetworkStream(unread.Dialed);
        await using var reader = new NetworkStream(unread.Accepted);
        var bytes = new byte[32 * 1024 * 1024];
        var writing = writer.WriteAsync(bytes).AsTask();

        foreach (var hasDataInFlight in (bool[])[false, true])
        {
            using var lost = await Pair.ConnectAsync();
            lost.Accepted.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: false);
            DropAllPackets(lost.Accepted);
            if (hasDataInFlight)
                await lost.Dialed.SendAsync(new byte[1]);
            await using var stream = new NetworkStream(lost.Dialed);
            await Assert.ThrowsAnyAsync<IOException>(() => stream.ReadExactlyAsync(new byte[1]).AsTask().WaitAsync(2 * TcpSetup.MaxSilence));
        }

        Assert.False(writing.IsCompleted);
        await Task.WhenAll(writing, reader.ReadExactlyAsync(bytes).AsTask()).Soon();
        Assert.False(idle.Dialed.Poll(0, SelectMode.SelectRead));
    }

    /// <summary>Attaches a socket filter (SO_ATTACH_FILTER) whose only instruction is "return 0".</summary>
    private static void DropAllPackets(Socket socket)
    {
        var instructions = GC.AllocateArray<ushort>(4, pinned: true);
        instructions[0] = 6;
        socket.SetRawSocketOption(1, 26, MemoryMarshal.AsBytes<nint>([1, Marshal.UnsafeAddrOfPinnedArrayElement(instructions, 0)]));
        GC.KeepAlive(instructions);
    }

    private sealed record Pair(Socket Dialed, Socket Accepted) : IDisposable
    {
        public static async Task<Pair> ConnectAsync()
        {
            using var port = TcpPort.Listen([IPAddress.Loopback], port: 0);
            using var stop = new CancellationTokenSource();
            var accepted = new TaskCompletionSource<Socket>(TaskCreationOptions.RunContinuationsAsynchronously);
            var accepting = port.AcceptAsync((socket, _) => accepted.SetResult(socket), TimeProvider.System, stop.Token);
            var pair = new Pair(await TcpDialer.ConnectAsync("127.0.0.1", port.LocalEndPoints[0].Port, stop.Token), await accepted.Task.Soon());
            await stop.CancelAsync();
            await accepting;
            return pair;
        }

        public void Dispose()
        {
            Dialed.Dispose();
            Accepted.Dispose();
        }
    }
}
