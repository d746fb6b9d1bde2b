using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Hosting;

/// <summary>A node's chain and keys, locked against other local processes. A signer process holds its own lock.</summary>
internal sealed class ReplicaIdentity : IDisposable
{
    private readonly KeyLock? _lock;

    private ReplicaIdentity(Genesis genesis, IReplicaSigner signer, KeyLock? keyLock)
    {
        Genesis = genesis;
        Signer = signer;
        _lock = keyLock;
    }

    public Genesis Genesis { get; }

    public IReplicaSigner Signer { get; }

    public ReplicaId Replica => Signer.Replica;

    /// <summary>Locks the key, or connects to its signer process while reporting to <paramref name="waiting"/>.</summary>
    /// <exception cref="ConfigurationProblemException">A file or a signer cannot be used, or another process has the key.</exception>
    public static async Task<ReplicaIdentity> LoadAsync(NodeSettings settings, Action<string> waiting, CancellationToken cancellation)
    {
        var genesis = Genesis.Load(settings.GenesisFile);
        // Keys of a later epoch can be checked only after reading the store.
        var mayBeLater = settings.NextEpochFile is not null
            || (Directory.Exists(settings.DataDirectory) && Directory.EnumerateFileSystemEntries(settings.DataDirectory).Any());
        if (settings.Signer.Address is { } address)
        {
            var token = settings.Signer.TokenFile is { } file ? TokenFile.Load(file, SignerToken.MinLength) : "";
            var access = new SignerAccess(address, genesis.ChainId, token) { Files = [settings.GenesisFile, settings.KeyFile] };
            return await ConnectAsync(access, genesis, mayBeLater, waiting, cancellation);
        }

        var signer = mayBeLater
            ? ReplicaKeyFile.LoadOfAnyEpoch(settings.KeyFile, EpochConfiguration.Of(genesis))
            : ReplicaKeyFile.Load(settings.KeyFile, genesis);
        try
        {
            return new ReplicaIdentity(genesis, signer, KeyLock.Acquire(settings.KeyFile));
        }
        catch
        {
            signer.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _lock?.Dispose();
        (Signer as IDisposable)?.Dispose();
    }

    private static async Task<ReplicaIdentity> ConnectAsync(
        SignerAccess access, Genesis genesis, bool mayBeLater, Action<string> waiting, CancellationToken cancellation)
    {
        var signer = await RemoteSigner.OpenAsync(access, waiting, cancellation);
        if (mayBeLater || (genesis.Committee.Contains(signer.Replica) && signer.HasKeysOf(genesis.Validators[signer.Replica.Index])))
            return new ReplicaIdentity(genesis, signer, keyLock: null);
        signer.Dispose();
        throw new ConfigurationProblemException(
            $"{access.Address}: the signer's keys are not those of {signer.Replica} in the genesis file; {ReplicaKeyFile.IfRenewed}");
    }
}
