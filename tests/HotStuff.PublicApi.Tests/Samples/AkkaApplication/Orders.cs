using HotStuff.Typed;

namespace HotStuff.Samples.Tests.AkkaApplication;

public sealed class Orders : ReceiveActor
{
    public Orders(TypedClient client) =>
        Receive<Reserve>(reserve => _ = client.SendAsync(reserve, request: reserve.Order).PipeTo(Sender));
}
