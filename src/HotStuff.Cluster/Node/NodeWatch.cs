using Akka.Actor;
using Akka.Event;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Stops the node when one of its actors stops. Actors stop only on an exception (see the guardian in consensus-locked.conf). An actor
/// restarted with fresh state could contradict its earlier messages.
/// </summary>
internal sealed class NodeWatch(Action<string> failed) : UntypedActor
{
    private readonly Dictionary<string, string> _errors = new(StringComparer.Ordinal);

    /// <summary>
    /// Creates the props. Subscribe the actor to <see cref="Error"/> before starting the watched actors, so it sees start-up failures.
    /// </summary>
    /// <param name="failed">Called with a one-line reason when a watched actor stops.</param>
    public static Props Props(Action<string> failed) => ActorProps.Of(() => new NodeWatch(failed));

    /// <summary>Asks to watch one more actor.</summary>
    /// <param name="Actor">The actor to watch.</param>
    public sealed record Guard(IActorRef Actor);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Guard guard:
                Context.Watch(guard.Actor);
                break;
            // Only errors of the node's few own actors are kept, so the dictionary stays bounded.
            case Error error when error.LogSource.Contains("/user/", StringComparison.Ordinal):
                _errors[error.LogSource] = FirstLine(error.Cause is { } cause ? Explain(cause) : $"{error.Message}");
                break;
            case Error:
                break;
            case Terminated terminated:
                var path = terminated.ActorRef.Path;
                failed($"{path.Name} stopped: {_errors.GetValueOrDefault(path.ToString(), "no reason known")}");
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Prefers the store's message, which names a remedy, to that of the innermost exception.</summary>
    private static string Explain(Exception exception)
    {
        for (var cause = exception; cause is not null; cause = cause.InnerException)
        {
            if (cause is StoreException)
                return cause.Message;
        }

        // An exception during start-up is wrapped in other exceptions.
        for (var cause = exception; cause is not null; cause = cause.InnerException)
        {
            if (FailedCommand.Explain(cause) is { } explanation)
                return explanation;
        }

        return exception.GetBaseException().Message;
    }

    private static string FirstLine(string text) => text.Split('\n', 2)[0].TrimEnd();
}
