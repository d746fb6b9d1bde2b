using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace HotStuff.Persistence;

/// <summary>
/// Knows the last event on which each actor's state is based. The replicas store a write only directly after that event. Its number does
/// not follow from the write, because rejected events use up numbers too.
/// </summary>
internal sealed class Writers
{
    private const int MaxRemembered = 100_000;

    // Akka does not report that an actor has stopped. An entry lives as long as the actor's WriterGuid string.
    private readonly ConditionalWeakTable<string, Position> _writers = [];

    // Needed only if a new entry follows a rejected event: a snapshot may have that number, and a journal proxy copies the string for each
    // write. Emptying the table can fail such a write, which stops its actor.
    private readonly ConcurrentDictionary<string, long> _highest = [];

    public void NoteRecovered(string id, long sequence)
    {
        if (_highest.Count >= MaxRemembered)
            _highest.Clear();
        _highest[id] = sequence;
    }

    /// <summary>Ask for rejected writes too, because an actor's first number tells how far it has recovered.</summary>
    public Position Of(string id, string writer, long sequence)
    {
        if (!_writers.TryGetValue(writer, out var position) || position.Id != id)
            _writers.AddOrUpdate(writer, position = new Position(_highest, id, sequence - 1));
        return position;
    }

    internal sealed class Position(ConcurrentDictionary<string, long> highest, string id, long recovered)
    {
        private long? _last;

        public string Id => id;

        /// <summary>Returns the number of the preceding event. Unless this write completes, later ones get that of no event.</summary>
        public long BeginWrite()
        {
            var after = _last ?? Math.Min(recovered, highest.GetValueOrDefault(id, recovered));
            _last = long.MaxValue;
            return after;
        }

        public void CompleteWrite(long last) => _last = highest[id] = last;
    }
}
