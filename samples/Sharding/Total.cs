using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace Sharding;

/// <summary>A projection that sums the deposits of all accounts. It runs as a cluster singleton.</summary>
public sealed class Total : ReceiveActor
{
    private long _cents;

    public Total(IEventsByTagQuery journal)
    {
        journal.EventsByTag(DepositTagger.Tag, Offset.NoOffset())
            .Scan(0L, (sum, envelope) => sum + ((Deposited)envelope.Event).Cents)
            .RunWith(Sink.ActorRef<long>(Self, PoisonPill.Instance, failure => new Status.Failure(failure)), Context.Materializer());
        Receive<long>(sum => _cents = sum);
        Receive<GetBalance>(_ => Sender.Tell(_cents));
        Receive<Status.Failure>(void (failure) => throw new InvalidOperationException("the query failed; restarting", failure.Cause));
    }
}
