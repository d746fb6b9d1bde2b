using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.Typed.Tests;

/// <summary>Visits ten rows in a block.</summary>
public class SlowClub : Club
{
    internal override int StepBytes => 5_300;
}

public sealed class MigratingClub : SlowClub
{
    protected override IReadOnlyList<TableMigration> MigrationsTo(int version) =>
        version == 2 ? [Fellows.ForEachRow((id, fellow) => Fellows[id] = fellow with { Fee = fellow.Fee * 100 })] : [];
}

/// <summary>Executes blocks as a replica does, one each second.</summary>
internal sealed class ClubChain
{
    private readonly List<(int Version, int Format)> _epochs;
    private int _sequence;

    public ClubChain(IStateMachine machine, int format = Latest.Format, long? quota = null)
    {
        (Machine, _epochs) = (machine, [(1, format)]);
        State = new ReplicatedState(machine, LimitsOf(format))
        {
            VersionIn = epoch => _epochs[(int)epoch.Number].Version,
            LimitsIn = epoch => LimitsOf(_epochs[(int)epoch.Number].Format),
        };

        ProtocolLimits LimitsOf(int typedFormat) => ProtocolLimits.Oldest with { TypedFormat = typedFormat, StorageQuota = quota, ResponseQuota = quota };
    }

    public IStateMachine Machine { get; }

    public ReplicatedState State { get; }

    public List<string> IndexEntries =>
        [.. Machine.EntriesOf().Where(entry => entry.Key is [0, (byte)OwnEntry.Index, ..]).Select(entry => Convert.ToHexString(entry.Key))];

    public static byte[] QueryOf(object query) => [(byte)RequestKind.Query, .. Envelope.Call(query, TypedJson.Latest)];

    /// <summary>Begins an epoch, by default in the same typed format.</summary>
    public void Enter(int version, int? format = null) => _epochs.Add((version, format ?? _epochs[^1].Format));

    public string Send(object command, byte? key = null) => Run(Envelope.Command(
        RequestKind.NamedCommand, [key ?? 0, .. new byte[11], .. BitConverter.GetBytes(key is null ? _sequence : 0)], Machines.Start + 3_600_000,
        Envelope.Call(command, TypedJson.Latest)));

    public string Query(object query)
    {
        var answer = new ArrayBufferWriter<byte>();
        State.Query(query as byte[] ?? QueryOf(query), answer);
        return Envelope.DescribeAnswer([], answer.WrittenSpan);
    }

    /// <summary>Executes one block, and describes the response to its first command.</summary>
    public string Run(params ReadOnlyMemory<byte>[] commands)
    {
        var batch = CommandBatch.Create(new ClientId(1), _sequence + 1, commands);
        _sequence += commands.Length;
        var first = Execute(batch)[0].GetEnumerator();
        first.MoveNext();
        return Envelope.DescribeAnswer(commands[0].Span, first.Current.Result.Span);
    }

    public IReadOnlyList<BatchResults> Execute(params CommandBatch[] batches)
    {
        var (epoch, height) = (new Epoch(_epochs.Count - 1), State.Height.Next);
        var parent = new QuorumCertificate(new VoteStatement(epoch, default, default, Phase.Generic), new Signature(new byte[] { 1 }));
        var time = DateTimeOffset.FromUnixTimeMilliseconds(Machines.Start).AddSeconds(height.Number);
        return State.Execute(Block.Create(default, epoch, new View(height.Number), height, time, new ReplicaId(0), parent, [.. batches], []));
    }
}
