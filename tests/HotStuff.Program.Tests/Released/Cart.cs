using Akka.Actor;
using Akka.Persistence;

namespace HotStuff.Released.Tests;

/// <summary>The actor of the stored event store. It persists each text, and responds with all its texts.</summary>
public sealed class Cart : ReceivePersistentActor
{
    private string _items = "";

    public Cart(string id)
    {
        PersistenceId = id;
        Recover<SnapshotOffer>(offer => _items = (string)offer.Snapshot);
        Recover<string>(item => _items += item);
        Command<string>(item => Persist(item, _ => Sender.Tell(_items += item)));
    }

    public override string PersistenceId { get; }
}
