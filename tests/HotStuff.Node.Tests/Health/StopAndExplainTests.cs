using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

public sealed class StopAndExplainTests()
    : Akka.TestKit.Xunit2.TestKit("akka.actor.guardian-supervisor-strategy = \"HotStuff.Cluster.StopAndExplain, HotStuff.Cluster\"")
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_abandoned_node_logs_its_advice_without_a_stack_trace_but_a_bug_keeps_its_own(bool isAbandoned)
    {
        Exception failure = isAbandoned ? new AbandonedStateException(new Height(5), Epoch.Genesis) : new InvalidOperationException("bug");
        var (errors, stops) = (CreateTestProbe(), CreateTestProbe());
        var watch = Sys.ActorOf(NodeWatch.Props(reason => stops.Ref.Tell(reason)));
        Sys.EventStream.Subscribe(errors, typeof(Error));
        Sys.EventStream.Subscribe(watch, typeof(Error));
        var actor = Sys.ActorOf(Props.Create(() => new Thrower()), "consensus");
        watch.Tell(new NodeWatch.Guard(actor));

        actor.Tell(failure);

        Assert.Equal(isAbandoned ? null : failure, errors.ExpectMsg<Error>().Cause);
        stops.ExpectMsg($"consensus stopped: {failure.Message}");
    }

    private sealed class Thrower : UntypedActor
    {
        protected override void OnReceive(object message) => throw (Exception)message;
    }
}
