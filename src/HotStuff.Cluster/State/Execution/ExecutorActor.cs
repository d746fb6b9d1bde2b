using System.Text;
using Akka.Actor;
using Akka.Event;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Executes committed blocks in order and sends the results to the gateway. At start it replays stored blocks.</summary>
internal sealed class ExecutorActor : UntypedActor, IWithTimers
{
    // Lets several answers share a message.
    private static readonly TimeSpan MinQueryPause = TimeSpan.FromMilliseconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ExecutorSetup _setup;
    private readonly Height _committed;
    private readonly QueryScheduler _queries;
    private readonly ChangePusher _pusher;
    private readonly DigestScheduler _digests;
    private readonly ResultBacklog _backlog = new();
    private readonly BlockQueue _blocks;
    private readonly StateRecovery _recovery;
    private IActorRef _sync = ActorRefs.Nobody;
    private SnapshotInProgress? _snapshot;
    private ITimer? _pause;
    private bool _isWatchingQueries;

    private ExecutorActor(ExecutorSetup setup, Height committed)
    {
        _setup = setup;
        _committed = committed;
        _recovery = new StateRecovery(setup, _log);
        var self = Self;
        var answer = new AnswerQuery();
        _blocks = new BlockQueue(setup, _backlog, TakeSnapshot, pause => ExecuteAfter(pause, self));
        setup.Backend.Failed = () => self.Tell(new StateFailed());
        _queries = new QueryScheduler(setup.State, _log, setup.Counters, _backlog, () => self.Tell(answer))
        {
            Time = setup.Time,
            ResumeAfter = (member, pause) => Timers!.StartSingleTimer(member, new ResumeQueries(member), pause + MinQueryPause),
        };
        _pusher = new ChangePusher(setup.State, _queries, _backlog, self, setup.Gateway);
        _digests = new DigestScheduler(
            setup, after => Timers!.StartSingleTimer(nameof(AnswerDigests), new AnswerDigests(), after));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private ReplicatedState State => _setup.State;

    /// <summary>
    /// Creates the props. Call it before the consensus actor starts: blocks committed so far are replayed, and later ones arrive as
    /// <see cref="Effect.Commit"/>.
    /// </summary>
    internal static Props Props(ExecutorSetup setup)
    {
        var committed = setup.Store.CommittedHeight;
        return ActorProps.Of(() => new ExecutorActor(setup, committed));
    }

    protected override void PreStart()
    {
        if (!_recovery.TryStart(_committed))
        {
            Context.Stop(Self);
            return;
        }

        // The replayed commands were counted before the restart.
        ExecutionObserver.Attach(_setup);
        _setup.Publish();
    }

    protected override void PostStop()
    {
        _pause?.Dispose();
        EndSnapshot();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Effect.Commit when _recovery.IsMissing:
                break;
            case Effect.Commit commit:
                _blocks.Add(commit.Blocks);
                Execute();
                break;
            case ExecuteMore:
                _blocks.Continue();
                WakeReaders();
                break;
            case StateFailed:
                _setup.Backend.ThrowIfFailed();
                break;
            case SyncReady ready:
                _sync = ready.Sync;
                AskForState();
                break;
            case ReplaceState replace:
                Replace(replace.Certified);
                break;
            case AskAgain:
                AskForState();
                break;
            case ReplicaEvent.CheckpointFetched fetched when _recovery.IsMissing:
                _recovery.RestoreMissing(fetched.Root.Value, _sync);
                OnRestored();
                break;
            case ReplicaEvent.CheckpointFetched:
                break;
            case ResultsAcknowledged acknowledged:
                OnAcknowledged(acknowledged);
                break;
            case Effect.Restart restart:
                Restart(restart.Root);
                break;
            case SnapshotActor.PieceTaken taken when taken.Block == _snapshot?.Block.Id:
                if (taken.IsOver)
                    EndSnapshot();
                else
                    _snapshot.WriteNext(Self);
                break;
            case SnapshotActor.PieceTaken:
                break;
            case LookUpResults lookup:
                _queries.LookUp(lookup.Batch, Sender);
                break;
            case AskHighestSequence highest:
                var client = highest.Client;
                Sender.Tell(new HighestSequence(client, State.HighestExecuted(client)) { Owner = State.OwnerOf(client) });
                break;
            case AskQuery ask:
                _queries.Ask(ask, Sender);
                WatchQueries();
                break;
            case OwnQuery own:
                _queries.Ask(own);
                break;
            case Subscriber subscriber:
                _pusher.Add(subscriber);
                WatchQueries();
                break;
            case ChangePusher.Due due:
                _pusher.OnDue(due.Subscriber);
                break;
            case ExpireQueries:
                _isWatchingQueries = false;
                WakeReaders();
                WatchQueries();
                break;
            case MayProve asked when State.WhyNotProve(asked.Client) is { } denial:
                Sender.Tell(new QueryAnswered(asked.Request.Asker, asked.Request.Id, State.Height, Encoding.UTF8.GetBytes(denial))
                {
                    Outcome = QueryOutcome.Denied,
                });
                break;
            case MayProve asked:
                asked.Proofs.Tell(asked.Request, Sender);
                break;
            case Inspect when _recovery.IsMissing:
                Sender.Tell(Inspect.StateMissing);
                break;
            case Inspect inspect:
                _queries.Inspect(inspect, Sender);
                break;
            case AnswerQuery:
                _queries.AnswerNext();
                WatchQueries();
                break;
            case ResumeQueries resume:
                _queries.Members.Resume(resume.Member);
                break;
            case AnswerDigests:
                _digests.Answer();
                break;
            case StatusInquiry { WithDigest: true } inquiry:
                _digests.Ask(inquiry, Sender);
                break;
            case StatusInquiry inquiry:
                Sender.Tell(_digests.Complete(inquiry, digest: null));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Execute()
    {
        _blocks.Execute();
        WakeReaders();
    }

    private void WakeReaders()
    {
        _queries.OnExecuted();
        _pusher.OnExecuted();
    }

    /// <summary>Akka's timers are too coarse for pauses of a few milliseconds.</summary>
    private void ExecuteAfter(TimeSpan pause, IActorRef self)
    {
        if (pause == TimeSpan.Zero)
        {
            self.Tell(new ExecuteMore());
            return;
        }

        RuntimeSetup.Of(Context.System).Reached(RarePath.ExecutionPaused);
        _pause?.Dispose();
        _pause = _setup.Time.CreateTimer(_ => self.Tell(new ExecuteMore(), ActorRefs.NoSender), null, pause, Timeout.InfiniteTimeSpan);
    }

    private void OnAcknowledged(ResultsAcknowledged acknowledged)
    {
        _backlog.Acknowledge(acknowledged.Bytes);
        Execute();
        _queries.ScheduleNext();
    }

    /// <summary>
    /// Starts the timer that expires the queries that wait for a block. Nothing else would expire them on an idle chain, which executes
    /// nothing.
    /// </summary>
    private void WatchQueries()
    {
        if (_isWatchingQueries || !(_queries.HasWaiting || _pusher.HasWaiting))
            return;
        _isWatchingQueries = true;
        Timers.StartSingleTimer(nameof(ExpireQueries), new ExpireQueries(), QueryScheduler.MaxWait / 2);
    }

    private void TakeSnapshot(Block block)
    {
        State.MarkSnapshot();
        if (_snapshot is { } inFlight && SnapshotRank.Of(inFlight.Block.Id) >= SnapshotRank.Of(block.Id))
            return;
        if (_snapshot is not null)
            RuntimeSetup.Of(Context.System).Reached(RarePath.SnapshotAbandoned);
        EndSnapshot();
        _snapshot = new SnapshotInProgress(block, _setup);
        _snapshot.Begin(Self);
    }

    private void EndSnapshot()
    {
        _snapshot?.End();
        _snapshot = null;
    }

    /// <summary>Continues from a fetched checkpoint.</summary>
    private void Restart(Block root)
    {
        EndSnapshot();
        _blocks.Clear();
        _recovery.Restore(root);
        OnRestored();
    }

    private void Replace(CheckpointCertificate certified)
    {
        EndSnapshot();
        _blocks.Clear();
        _recovery.Discard(certified);
        AskForState();
    }

    private void OnRestored()
    {
        if (_recovery.IsMissing)
            AskForState();
        _setup.Publish();
        _pusher.ForgetPages();
        WakeReaders();
    }

    private void AskForState()
    {
        if (!_recovery.IsMissing)
            return;
        _recovery.RequestSnapshot(_sync);
        Timers.StartSingleTimer(nameof(AskAgain), new AskAgain(), StateRecovery.Repetition);
    }

    /// <summary>Introduces the sync actor, which fetches snapshots.</summary>
    internal sealed record SyncReady(IActorRef Sync);

    /// <summary>A quorum has certified another state than this replica's.</summary>
    internal sealed record ReplaceState(CheckpointCertificate Certified);

    private sealed record AskAgain;

    private sealed record ExecuteMore;

    private sealed record StateFailed;

    private sealed record AnswerDigests;

    private sealed record AnswerQuery;

    private sealed record ResumeQueries(Payer Member);

    private sealed record ExpireQueries;
}
