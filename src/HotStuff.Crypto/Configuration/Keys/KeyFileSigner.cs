using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>In-process signer backed by a key file. The next epoch's keys are in a sibling file.</summary>
internal sealed class KeyFileSigner(ReplicaSigner keys, string keyFile, KeyFileLog log, IHsm? hsm = null) : IEpochSigner, IDisposable
{
    /// <summary>Overrides the sibling file's path, for piped key files.</summary>
    public string? RenewedFile { get; init; }

    public ReplicaId Replica => keys.Replica;

    public string Origin => keyFile;

    public ReplicaSigner Keys => keys;

    public bool HasKeysOf(Validator validator) => keys.HasKeysOf(validator);

    public IEpochSigner? Find(EpochConfiguration configuration, Validator validator, Epoch? last) =>
        Find(found => found.HasKeysOf(validator), configuration.ChainId, configuration.Signatures, last);

    /// <summary>Searches the next, current and retired key files; null if none matches. Skips pipes, which can be read only once.</summary>
    public KeyFileSigner? Find(Func<ReplicaSigner, bool> areWanted, ChainId chain, string signatures, Epoch? last)
    {
        var renewed = RenewedFile ?? RenewedKeyFile.NameOf(keyFile);
        foreach (var file in (string[])[renewed, keyFile])
        {
            if (!File.Exists(file) || ConfigurationFile.IsPipe(file) || Read(file) is not { } found)
                continue;
            if (file == renewed && last is { } epoch)
                RenewedKeyFile.Adopt(keyFile, renewed, epoch, log);
            return found;
        }

        return RenewedKeyFile.RetiredOf(keyFile).Select(TryRead).FirstOrDefault(found => found is not null);

        KeyFileSigner? Read(string file)
        {
            var read = ReplicaKeyFile.Read(file, chain, signatures, hsm).CreateSigner();
            if (areWanted(read))
                return new KeyFileSigner(read, keyFile, log, hsm) { RenewedFile = RenewedFile };
            read.Dispose();
            return null;
        }

        KeyFileSigner? TryRead(string file)
        {
            try
            {
                return Read(file);
            }
            catch (ConfigurationProblemException)
            {
                // Skip a file that cannot be loaded: it may belong to another chain that has used this directory.
                return null;
            }
        }
    }

    public Signature SignShare(ReadOnlySpan<byte> statement) => keys.SignShare(statement);

    public Signature Sign(ReadOnlySpan<byte> statement) => keys.Sign(statement);

    public void Dispose() => keys.Dispose();
}

/// <summary>A local or remote signer that supports key changes between epochs.</summary>
internal interface IEpochSigner : IReplicaSigner
{
    /// <summary>Key file path or signer process address.</summary>
    string Origin { get; }

    bool HasKeysOf(Validator validator);

    /// <summary>Finds the replica's keys for another epoch; null if unavailable.</summary>
    /// <remarks>
    /// <paramref name="last"/> is the final epoch of the current keys, which must have ended. If it is given, the new keys replace the key
    /// file. Pass null unless the current keys are older than the requested ones.
    /// </remarks>
    IEpochSigner? Find(EpochConfiguration configuration, Validator validator, Epoch? last);
}
