using System.Net;
using System.Net.Sockets;
using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

public sealed class RefusalTextTests
{
    [Fact]
    public async Task A_replica_that_refuses_a_connection_cannot_put_control_codes_into_the_exception()
    {
        var (genesis, _) = KeyGenerator.Create("refusing", 1, address: PortPlan.From(FreePorts.BasePort(1)).Local);
        using var listener = new TcpListener(IPAddress.Loopback, genesis.Validators[0].Address.Ports.Client);
        listener.Start();
        var refusal = new Refused { Reason = Refused.Types.Reason.WrongChain, Text = "one\nforged\e[2J" };

        var connecting = HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis, Tls = TlsMode.Off });
        using var socket = await listener.AcceptSocketAsync().Soon();
        await socket.SendAsync(RawClient.Encode(FrameType.Refused, refusal));

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => connecting.Soon());
        Assert.Contains("one forged [2J", failure.Message, StringComparison.Ordinal);
    }
}
