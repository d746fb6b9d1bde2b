using System.Text.Json;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Executes the blocks of a copied data directory and writes a <see cref="Transcript"/>. Binaries of different versions read the plan's
/// file, so its members must not change.
/// </summary>
internal sealed record RehearsalPlan(string GenesisFile, string DataDirectory, string TranscriptFile)
{
    /// <summary>
    /// The environment variable that names the plan's file. It maps to a setting, so binaries of data formats 1 and 2, which do not know
    /// that setting, fail at start-up instead of running a replica.
    /// </summary>
    public const string Variable = "HOTSTUFF__REHEARSAL_FILE";

    private const long CacheBytes = 256 * 1024 * 1024;

    public static RehearsalPlan Load(string path) => JsonSerializer.Deserialize<RehearsalPlan>(File.ReadAllBytes(path))!;

    /// <summary>Check this first, because opening a store would create one in any directory.</summary>
    public static bool HasStore(string directory) => File.Exists(Path.Combine(directory, "CURRENT"));

    public void Save(string path) => File.WriteAllBytes(path, JsonSerializer.SerializeToUtf8Bytes(this));

    /// <summary>Starts from genesis or the oldest snapshot. The blocks, snapshots and entries in the directory are not modified.</summary>
    /// <exception cref="HotStuffException">The files are missing, in use, damaged, or of another chain.</exception>
    public void Run(IStateMachine machine)
    {
        var genesis = Genesis.Load(GenesisFile);
        if (!HasStore(DataDirectory))
            throw new StoreException($"{DataDirectory} is not a replica's data directory") { IsWrongDirectory = true };
        using var store = ReplicaStores.Open(DataDirectory, Durability.Os, genesis.ChainId, genesis.Limits);
        var epochs = new KnownEpochs(genesis, store.Handovers);
        using var lines = new StreamWriter(TranscriptFile);
        var transcript = new Transcript(lines, machine);
        var state = new ReplicatedState(transcript.Machine, genesis.Limits, genesis.ChainId, new ClientKeys().Verify)
        {
            VersionIn = epoch => epochs.Chain.Find(epoch)?.StateMachineVersion ?? 1,
            LimitsIn = epochs.LimitsIn,
        };
        IEntryDatabase? entries = null;
        try
        {
            if (store.OldestHeight > Height.Genesis.Next)
                Restore(state, store, genesis.ChainId, ref entries);
            transcript.Begin(state.Height);
            while (state.Height < store.CommittedHeight)
            {
                state.Execute(store.FindCommitted(state.Height.Next)
                    ?? throw new StoreException($"{DataDirectory} lacks the block at height {state.Height.Next.Number}"));
            }

            transcript.End(state.Height, state.Digest());
        }
        catch (Exception exception) when (exception is not StoreException)
        {
            transcript.Fail(exception);
        }
        finally
        {
            entries?.Dispose();
        }
    }

    private void Restore(ReplicatedState state, IReplicaStore store, ChainId chain, ref IEntryDatabase? entries)
    {
        var disk = new RocksDisk(Path.Combine(DataDirectory, "state"), CacheBytes);
        var oldest = store.Snapshots.All.FirstOrDefault(snapshot => snapshot.Height.Next >= store.OldestHeight)?.Manifest;
        using var snapshot = (oldest is null ? null : store.Snapshots.Open(oldest.Digest))
            ?? throw new StoreException($"{DataDirectory} has neither all blocks nor a snapshot");
        var name = Checkpoints.NameOf(oldest!.Height, oldest.Block);
        var pages = entries = disk.Has(name) ? disk.OpenToRead(name) : null;
        // Changes stay in the overlay, which is never written to disk.
        state.Restore(snapshot, chain, _ => (state.Stored ?? throw new InvalidDataException("The state machine needs an IStateStore."))
            .Store.Entries = new OverlayEntries(pages ?? throw new StoreException($"{DataDirectory} lacks state/{name}"), null, _ => { }));
    }
}
