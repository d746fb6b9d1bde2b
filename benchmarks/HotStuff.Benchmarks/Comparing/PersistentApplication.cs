using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace HotStuff.Benchmarks;

/// <summary>The same persistent actors for any journal. Events have 100 bytes, which Akka's serializer only copies.</summary>
internal sealed class PersistentApplication(Config config, Func<ActorSystem, IEventsByTagQuery> queries, CancellationToken cancellation)
    : IAsyncDisposable
{
    public const int Actors = 200;

    private const int History = 10_000;
    private const int TaggedEvents = 40;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);
    private static readonly byte[] Payload = new byte[100];

    private readonly ActorSystem _system = ActorSystem.Create("benchmark", config.WithFallback("akka.loglevel = WARNING"));
    private readonly string _run = Guid.NewGuid().ToString("N")[..8];
    private IActorRef[] _actors = [];

    public async Task PrepareAsync()
    {
        var history = Start("history");
        for (var i = 0; i < History / 100; i++)
            await AskAsync(history, [.. Enumerable.Repeat(Payload, 100)]);
        _actors = [.. Enumerable.Range(0, Actors).Select(i => Start($"{i}"))];
        await Task.WhenAll(_actors.Select(actor => AskAsync(actor, [])));
    }

    public Task PersistAsync(int caller) => AskAsync(_actors[caller % Actors], [Payload]);

    public async Task RecoverAsync()
    {
        var actor = Start("history");
        if (await AskAsync(actor, []) is var count and not History)
            throw new InvalidDataException($"{count} of {History} events were recovered");
        _system.Stop(actor);
    }

    /// <summary>The median in milliseconds. The events are spread over several of a polling journal's intervals.</summary>
    public async Task<double> TagDelayAsync()
    {
        var (tag, caughtUp) = (Guid.NewGuid().ToString("N"), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var delays = queries(_system).EventsByTag(tag, Offset.NoOffset()).Where(_ => !caughtUp.TrySetResult()).Take(TaggedEvents)
            .Select(envelope => Stopwatch.GetElapsedTime(BitConverter.ToInt64((byte[])envelope.Event)).TotalMilliseconds)
            .RunWith(Sink.Seq<double>(), _system.Materializer());
        for (var i = 0; i <= TaggedEvents; i++)
        {
            await AskAsync(_actors[0], [new Tagged(BitConverter.GetBytes(Stopwatch.GetTimestamp()), [tag])]);
            await caughtUp.Task.WaitAsync(Bound, cancellation);
            await Task.Delay(70, cancellation);
        }

        return Loads.Median(await delays.WaitAsync(Bound, cancellation));
    }

    public async ValueTask DisposeAsync() => await _system.Terminate();

    private IActorRef Start(string id) => _system.ActorOf(Props.Create<Counter>($"{_run}-{id}"));

    private Task<int> AskAsync(IActorRef actor, object[] events) => actor.Ask<int>(events, Bound, cancellation);

    /// <summary>Persists the events of a message atomically, and responds with the number of all its events.</summary>
    private sealed class Counter(string id) : UntypedPersistentActor
    {
        private int _count;

        public override string PersistenceId => id;

        protected override void OnRecover(object message) => _count += message is RecoveryCompleted ? 0 : 1;

        protected override void OnCommand(object message)
        {
            var events = (object[])message;
            var total = _count + events.Length;
            if (events.Length == 0)
                Sender.Tell(total);
            PersistAll(events, _ =>
            {
                if (++_count == total)
                    Sender.Tell(total);
            });
        }
    }
}
