using Akka.Actor;

namespace HotStuff.Cluster;

/// <summary>Akka's own props find only public constructors, and compile an expression for each argument, which slows a start.</summary>
internal static class ActorProps
{
    public static Props Of<TActor>(Func<TActor> create)
        where TActor : ActorBase => Props.CreateBy(new Producer<TActor>(create));

    private sealed class Producer<TActor>(Func<TActor> create) : IIndirectActorProducer
        where TActor : ActorBase
    {
        public Type ActorType => typeof(TActor);

        public ActorBase Produce() => create();

        public void Release(ActorBase actor)
        {
            // The producer keeps no reference to its actors.
        }
    }
}
