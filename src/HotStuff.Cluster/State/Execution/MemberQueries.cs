using Akka.Actor;
using HotStuff.Cluster.Gateway;

namespace HotStuff.Cluster;

/// <summary>
/// Gives each member one turn in the <see cref="QueryScheduler"/>, however many connections it has, and none while it is in debt. Its
/// connections take turns by cost.
/// </summary>
internal sealed class MemberQueries(QueryScheduler scheduler)
{
    // A member is listed while it has a turn or pauses.
    private readonly Dictionary<Payer, FairQueue<ClientConnection, Query>> _members = [];

    public void Add(ClientConnection connection, AskQuery ask, IActorRef asker)
    {
        var member = connection.Payer;
        if (!_members.TryGetValue(member, out var queue))
        {
            // A closed connection has returned its reading credit, so its queries must not pile up.
            _members[member] = queue = new(query => query.Connection.IsEnding);
            scheduler.Schedule(member, () => AnswerNext(member));
        }

        queue.Add(connection, new(connection, ask, asker));
    }

    public void Resume(Payer member)
    {
        if (_members[member].Count > 0)
            scheduler.Schedule(member, () => AnswerNext(member));
        else
            _members.Remove(member);
    }

    private void AnswerNext(Payer member)
    {
        var (queue, started) = (_members[member], scheduler.Time.GetTimestamp());
        var (connection, query) = queue.Next();
        var (took, pause) = (TimeSpan.Zero, TimeSpan.Zero);
        if (!connection.IsEnding)
        {
            var answer = scheduler.Answer(query.Ask);
            took = scheduler.Time.GetElapsedTime(started);
            pause = connection.ChargeQuery(member, (long)query.Ask.Query.Length + answer.Result.Length, took);
            scheduler.Reply(query.Ask, query.Asker, answer, isFollowed: pause == TimeSpan.Zero && queue.HasItemsOf(connection));
        }

        queue.Charge(connection, took);
        if (pause > TimeSpan.Zero)
            scheduler.ResumeAfter(member, pause);
        else
            Resume(member);
    }

    private readonly record struct Query(ClientConnection Connection, AskQuery Ask, IActorRef Asker);
}
