using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Signer;

namespace HotStuff.Hosting;

/// <summary>A node's chain and keys, locked against other local processes. A signer process holds its own lock.</summary>
internal sealed class ReplicaIdentity(Genesis genesis, IReplicaSigner signer, KeyLock? keyLock) : IDisposable
{
    public Genesis Genesis => genesis;

    public IReplicaSigner Signer => signer;

    public ReplicaId Replica => Signer.Replica;

    /// <summary>Locks the key, or connects to its signer process while reporting to <paramref name="waiting"/>.</summary>
    /// <exception cref="ConfigurationProblemException">A file or a signer cannot be used, or another process has the key.</exception>
    public static async Task<ReplicaIdentity> LoadAsync(NodeSettings settings, Action<string> waiting, CancellationToken cancellation)
    {
        var genesis = await NodeMemory.RecallAsync(settings, Genesis.Load(settings.GenesisFile), cancellation);
        var first = EpochConfiguration.Of(genesis);
        // Keys of a later epoch can be checked only after reading the store.
        var mayBeLater = settings.NextEpochFile is not null || !genesis.Handovers.IsEmpty || NodeMemory.HasData(settings);
        if (settings.Signer.Address is { } address)
        {
            var token = settings.Signer.TokenFile is { } file ? TokenFile.Load(file, SignerToken.MinLength) : "";
            var access = new SignerAccess(address, genesis.ChainId, token)
            {
                Files = [settings.GenesisFile, settings.KeyFile],
                Succession = new KeySuccession(AskEpochsAsync, HostRuntime.Default.Time),
            };
            var remote = await RemoteSigner.OpenAsync(access, waiting, cancellation);
            return Admit(remote, remote.HasKeysOf, remote.Origin);
        }

        var local = ReplicaKeyFile.LoadOfAnyEpoch(settings.KeyFile, first);
        return Admit(local, local.HasKeysOf, settings.KeyFile);

        async Task<EpochConfiguration[]> AskEpochsAsync() =>
            await PeerDiscovery.AskEpochsAsync(settings, genesis, HostRuntime.Default, CancellationToken.None) is { } chain
                ? [.. chain.All]
                : [];

        ReplicaIdentity Admit(IReplicaSigner signer, Func<Validator, bool> hasKeysOf, string origin)
        {
            try
            {
                return mayBeLater || (first.Find(signer.Replica) is { } validator && hasKeysOf(validator))
                    ? new ReplicaIdentity(genesis, signer, signer is RemoteSigner ? null : KeyLock.Acquire(settings.KeyFile))
                    : throw new ConfigurationProblemException(
                        $"{origin}: the keys are not those of {signer.Replica} in the genesis file; {ReplicaKeyFile.IfRenewed}");
            }
            catch
            {
                (signer as IDisposable)?.Dispose();
                throw;
            }
        }
    }

    public void Dispose()
    {
        keyLock?.Dispose();
        (Signer as IDisposable)?.Dispose();
    }
}
