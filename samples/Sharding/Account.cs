using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Sharding;

public sealed record Deposit(long Cents);

public sealed record GetBalance;

public sealed record Deposited(long Cents);

public sealed record Balance(long Cents);

/// <summary>An ordinary persistent actor.</summary>
public sealed class Account : ReceivePersistentActor
{
    private long _cents;

    public Account(string id)
    {
        PersistenceId = $"account-{id}";
        Recover<SnapshotOffer>(offer => _cents = ((Balance)offer.Snapshot).Cents);
        Recover<Deposited>(deposited => _cents += deposited.Cents);
        Command<GetBalance>(_ => Sender.Tell(_cents));
        Command<Deposit>(deposit => Book([deposit]));
        Command<Deposit[]>(Book);
        Command<SaveSnapshotSuccess>(saved => DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1)));
        Command<DeleteSnapshotsSuccess>(_ => { });
    }

    public override string PersistenceId { get; }

    private void Book(Deposit[] deposits)
    {
        PersistAll(deposits.Select(deposit => new Deposited(deposit.Cents)), deposited => _cents += deposited.Cents);
        DeferAsync(LastSequenceNr, before =>
        {
            Sender.Tell(_cents);
            if (LastSequenceNr / 10 > before / 10)
                SaveSnapshot(new Balance(_cents));
        });
    }
}

public sealed class DepositTagger : IWriteEventAdapter
{
    public const string Tag = "deposits";

    public string Manifest(object evt) => "";

    public object ToJournal(object evt) => new Tagged(evt, [Tag]);
}
