using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Stops an actor that has thrown. Where the message tells the operator what to do, no stack trace buries it in the log.</summary>
internal sealed class StopAndExplain : SupervisorStrategyConfigurator
{
    public override SupervisorStrategy Create() => new Strategy();

    private sealed class Strategy() : OneForOneStrategy(_ => Directive.Stop)
    {
        protected override void LogFailure(IActorContext context, IActorRef child, Exception cause, Directive directive)
        {
            if (cause.GetBaseException() is (AbandonedStateException or ConfigurationProblemException) and var expected)
                context.System.EventStream.Publish(new Error(cause: null, child.Path.ToString(), GetType(), expected.Message));
            else
                base.LogFailure(context, child, cause, directive);
        }
    }
}
