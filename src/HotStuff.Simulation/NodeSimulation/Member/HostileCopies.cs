using HotStuff.Cluster;
using HotStuff.Offline;

namespace HotStuff.NodeSimulation;

/// <summary>The copies that a hostile member contributes to a restore.</summary>
internal sealed class HostileCopies(NodeWorld world, SimulatedNode node)
{
    public const string ForgedDisk = "a forged disk";

    private readonly List<Drive> _earlier = [];

    private static Dice Dice => SimulatedProcess.Current.Machine.Dice;

    /// <summary>Returns its disks from earlier disasters, its last disk with invented blocks, and an altered backup.</summary>
    public List<ChainCopy> HandIn(Stream backup)
    {
        var copies = _earlier.ConvertAll(drive => SurvivingCopies.CopyOf("an old disk", drive, world.Genesis));
        world.Count("abandoned copies", _earlier.Count(drive => drive.StoredBlocks.Any(world.Chain.IsAbandoned)));
        // A node that has left keeps its drive, and may still be writing to it.
        _earlier.Add(node.HasLeft ? node.Drive.BackUp() : node.Drive);
        copies.Add(SurvivingCopies.CopyOf(ForgedDisk, Extend(node.Drive.BackUp()), world.Genesis));
        copies.Add(ChainCopy.Read("a forged backup", copy => copy.AddBackup(Alter(backup), world.Genesis, WorkProgress.None)));
        world.Count("forged copies", 2);
        return copies;
    }

    private Drive Extend(Drive drive)
    {
        var last = drive.Blocks.FindCommitted(drive.Blocks.CommittedHeight)!;
        for (var count = Dice.Between(2, 40); count > 0; count--)
        {
            var justify = new QuorumCertificate(new VoteStatement(last.Epoch, last.View, last.Id, Phase.Generic), last.Justify.Signature);
            last = Block.Create(world.Genesis.ChainId, last.Epoch, last.View.Next, last.Height.Next, last.Time, node.Id, justify, [], []);
            drive.Blocks.Commit([last]);
        }

        return drive;
    }

    /// <summary>Flips a bit in one record, often one of the state, and corrects the checksum.</summary>
    private MemoryStream Alter(Stream backup)
    {
        var original = new RecordFile(backup, "the backup", Backup.FileType);
        List<FileRecord> records = [original.Read(original.Start)];
        while (records[^1].Kind != RecordKind.End)
            records.Add(original.Read(records[^1].Next));
        var victim = Dice.Chance(500) ? records.Count - 2 : Dice.Below(records.Count - 1);
        var content = records[victim].Content.ToArray();
        content[Dice.Below(content.Length)] ^= 1;
        records[victim] = records[victim] with { Content = content };
        var stream = new MemoryStream();
        var forged = new RecordFile(stream, "the forgery", Backup.FileType);
        forged.Begin(world.Genesis.ChainId);
        records.ForEach(record => forged.Append(record.Kind, record.Content.Span));
        return stream;
    }
}
