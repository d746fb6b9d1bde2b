using HotStuff.Cluster.Clients;

namespace HotStuff.Cluster;

/// <summary>
/// Gives each member one turn in the <see cref="QueryScheduler"/>, however many connections it has, and none while it is in debt. Its
/// connections take turns by cost.
/// </summary>
internal sealed class MemberQueries(QueryScheduler scheduler)
{
    // A member is listed while it has a turn or pauses.
    private readonly Dictionary<Payer, FairQueue<ClientConnection, Query>> _members = [];

    /// <summary>Answers a query, and returns the bytes of query and answer. Another answer for its connection may follow.</summary>
    public delegate long Answer(bool isFollowed);

    public void Add(ClientConnection connection, Answer answer)
    {
        var member = connection.Payer;
        if (!_members.TryGetValue(member, out var queue))
        {
            // A closed connection has returned its reading credit, so its queries must not pile up.
            _members[member] = queue = new(query => query.Connection.IsEnding);
            scheduler.Schedule(member, () => AnswerNext(member));
        }

        queue.Add(connection, new(connection, answer));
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
        var bytes = query.Answer(isFollowed: queue.HasItemsOf(connection));
        var took = scheduler.Time.GetElapsedTime(started);
        queue.Charge(connection, took);
        if (connection.ChargeQuery(member, bytes, took) is { Ticks: > 0 } pause)
            scheduler.ResumeAfter(member, pause);
        else
            Resume(member);
    }

    private readonly record struct Query(ClientConnection Connection, Answer Answer);
}
