using System.Buffers;
using System.Text;
using System.Text.Json;
using HotStuff.StateMachine;

namespace Bank;

/// <summary>One line for each account, as the ledger's snapshots were before it had a store. A new chain needs no such class.</summary>
internal sealed class LedgerSnapshot : ISnapshotFormat
{
    public void WriteEntry(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, IBufferWriter<byte> destination)
    {
        destination.Write(value);
        destination.Write("\n"u8);
    }

    public IEnumerable<SnapshotEntry> ReadEntries(Stream snapshot, bool isWhole)
    {
        using var reader = new StreamReader(snapshot);
        while (reader.ReadLine() is { } line)
            yield return new SnapshotEntry(Ledger.KeyOf(Parse(line).Name), Encoding.UTF8.GetBytes(line), End: 0);
    }

    private static Account Parse(string line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, BankJson.Default.Account) ?? throw new InvalidDataException("an account is null");
        }
        catch (JsonException problem)
        {
            throw new InvalidDataException("a line of the snapshot is not an account", problem);
        }
    }
}
