using System.Buffers;
using HotStuff.Storage;

namespace HotStuff.NodeSimulation;

/// <summary>Stands in for the snapshot files of one process. Like those, a snapshot is deleted when a read finds it damaged.</summary>
internal sealed class DriveSnapshots(Drive drive, SimulatedProcess process) : ISnapshotStore
{
    public IReadOnlyList<StoredSnapshot> All => drive.Snapshots.All;

    public StoredSnapshot Write(SnapshotManifest manifest, ReadOnlySequence<byte> contents) => Writable().Write(manifest, contents);

    public void Certify(CheckpointCertificate certificate) => Writable().Certify(certificate);

    public byte[]? ReadChunk(Digest snapshot, int chunk)
    {
        drive.Access(process, isWrite: false);
        if (drive.DamagedSnapshots.Remove(snapshot))
            drive.Snapshots.Remove(snapshot);
        return drive.Snapshots.ReadChunk(snapshot, chunk);
    }

    public IPartialSnapshot Fetch(SnapshotManifest manifest, CheckpointCertificate certificate) => Writable().Fetch(manifest, certificate);

    public void Prune(Height below) => Writable().Prune(below);

    public void Remove(Digest snapshot) => Writable().Remove(snapshot);

    private MemorySnapshots Writable()
    {
        drive.Access(process, isWrite: true);
        return drive.Snapshots;
    }
}
