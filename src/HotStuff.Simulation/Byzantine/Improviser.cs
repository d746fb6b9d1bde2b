namespace HotStuff.Simulation;

/// <summary>
/// The generic adversary. It randomly picks a few tactics, each consisting of a trigger, a kind of message, recipients and timing, and
/// follows them for hundreds of views. Attacks on liveness need that persistence, which independent random choices would never have.
/// </summary>
internal sealed class Improviser : Misbehaviour
{
    public const string Name = "improvise";

    private const int ViewsOfPlan = 500;

    // A limit per tactic. Without it, two improvisers would respond to each other indefinitely.
    private const int MaxActsInView = 4;

    // The adversary pauses after this number of views without a client command, so that an idle cluster stays idle.
    private const int ActiveViews = 150;

    private readonly Repertoire _repertoire;
    private readonly Queue<(long DueAt, Effect Effect)> _deferred = [];
    private List<Tactic> _tactics = [];
    private Omissions _omissions;
    private int _favoured;
    private long _views;
    private long _activeUntil;
    private long _events;

    public Improviser(Notebook notes, Random random)
        : base(notes, random)
    {
        _repertoire = new Repertoire(notes, random);
        Plan();
    }

    private enum Trigger
    {
        Proposal,
        View,
        Batch,
        AnyEvent,
    }

    private enum Audience
    {
        All,
        Favoured,
        NextLeader,
        LeaderAfterNext,
        Anybody,
    }

    /// <summary>How the adversary alters the messages of the honest replica that it wraps.</summary>
    [Flags]
    private enum Omissions
    {
        None = 0,
        Votes = 1,
        CommandsInBlocks = 2,
        Forwards = 4,
        LanesOfOthersThanFavoured = 8,
        Punctuality = 16,
    }

    /// <summary>The maximum delay; zero if the host cannot run <see cref="DelayedEffect"/>. Delays are then counted in events.</summary>
    public TimeSpan MaxDelay { get; set; }

    /// <summary>Whether the adversary has permanently stopped adding messages.</summary>
    public bool HasRetired { get; set; }

    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        _repertoire.Note(effect);
        if (effect is Effect.EnteredView)
            OnView();
        var replaced = effect switch
        {
            Effect.Send { Message: Vote } when _omissions.HasFlag(Omissions.Votes) => [],
            Effect.Forward when _omissions.HasFlag(Omissions.Forwards) => [],
            Effect.Disseminate dissemination
                when _omissions.HasFlag(Omissions.LanesOfOthersThanFavoured) && !IsFavoured(dissemination.To) => [],
            Effect.Broadcast { Message: Proposal { Block.IsEmpty: false } proposal } when _omissions.HasFlag(Omissions.CommandsInBlocks) =>
                Censor(self, proposal),
            Effect.Send or Effect.Disseminate when _omissions.HasFlag(Omissions.Punctuality) => Delay(effect),
            _ => null,
        };
        if (replaced is null)
            return [effect];
        Act();
        return replaced;
    }

    protected override IEnumerable<Effect> Besides(ByzantineContext self, ReplicaEvent happened)
    {
        var effects = new List<Effect>();
        for (_events++; _deferred.TryPeek(out var next) && next.DueAt <= _events; _deferred.Dequeue())
            effects.Add(next.Effect);
        var news = _repertoire.Note(happened);
        if (news.HasFlag(News.ClientCommand))
            _activeUntil = _views + ActiveViews;
        if (HasRetired || _views >= _activeUntil)
            return effects;
        foreach (var tactic in _tactics.Where(tactic => Fires(tactic.Trigger, news) && tactic.ActsInView++ < MaxActsInView))
        {
            foreach (var effect in Play(self, tactic))
                effects.AddRange(tactic.IsDelayed ? Delay(effect) : [effect]);
        }

        return effects;
    }

    private void Plan()
    {
        _tactics = [.. Enumerable.Range(0, Random.Next(2, 7)).Select(_ => new Tactic(
            Random.Pick<Trigger>(), _repertoire.DrawMove(), Random.Pick<Audience>(), Random.Next(4) == 0 ? 3 : 1, Random.Next(4) == 0))];
        _omissions = Enum.GetValues<Omissions>().Where(_ => Random.Next(2) == 0).Aggregate(Omissions.None, (all, one) => all | one);
        _favoured = Random.Next();
    }

    private void OnView()
    {
        _tactics.ForEach(tactic => tactic.ActsInView = 0);
        if (++_views % ViewsOfPlan == 0)
            Plan();
    }

    private bool Fires(Trigger trigger, News news) => trigger switch
    {
        Trigger.Proposal => news.HasFlag(News.Proposal),
        Trigger.View => news.HasFlag(News.View),
        Trigger.Batch => news.HasFlag(News.Batch),
        _ => Random.Next(4) == 0,
    };

    private IEnumerable<Effect> Play(ByzantineContext self, Tactic tactic)
    {
        if (_repertoire.Build(self, tactic.Move) is not { } addressed)
            return [];
        Act();
        return Recipients(self, tactic.Audience).Where(to => to != self.Id())
            .SelectMany(to => Enumerable.Repeat(addressed(to), tactic.Copies));
    }

    private IEnumerable<ReplicaId> Recipients(ByzantineContext self, Audience audience) => (audience, _repertoire.LatestBlock) switch
    {
        (Audience.All, _) => self.Others(),
        (Audience.Favoured, _) => self.Others().Where(IsFavoured),
        (Audience.NextLeader, { } latest) => [self.Leaders.LeaderAfter(latest)],
        (Audience.LeaderAfterNext, { } latest) => [self.Leaders.LeaderAfter(Block.Create(
            self.Committee.Chain, latest.Epoch, latest.View.Next, latest.Height.Next, self.Leaders.LeaderAfter(latest), latest.Justify, [],
            latest.Exclusions))],
        _ => [self.Committee.Validators.ElementAt(Random.Next(self.Committee.Size))],
    };

    private bool IsFavoured(ReplicaId peer) => ((_favoured >> (peer.Index % 31)) & 1) == 1;

    private IEnumerable<Effect> Delay(Effect effect)
    {
        if (MaxDelay > TimeSpan.Zero)
            return [new DelayedEffect(MaxDelay * Math.Pow(Random.NextDouble(), 3), effect)];
        _deferred.Enqueue((_events + Random.Next(1, 8), effect));
        return [];
    }

    private static IEnumerable<Effect> Censor(ByzantineContext self, Proposal proposal)
    {
        var block = proposal.Block;
        var empty = Block.Create(
            self.Committee.Chain, block.Epoch, block.View, block.Height, block.Time, self.Id(), block.Justify, [], block.Exclusions);
        return [new Effect.Broadcast(self.Propose(empty, proposal.EntryCertificate)), .. self.Votes(empty).SelectMany(self.ToOthers)];
    }

    private sealed record Tactic(Trigger Trigger, Move Move, Audience Audience, int Copies, bool IsDelayed)
    {
        public int ActsInView { get; set; }
    }
}

internal static class RandomChoices
{
    public static T Pick<T>(this Random random)
        where T : struct, Enum => random.Pick(Enum.GetValues<T>());

    public static T Pick<T>(this Random random, IReadOnlyList<T> items) => items[random.Next(items.Count)];
}
