using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>A signer's state: the replica's keys, locked against other processes, and the signing record.</summary>
internal sealed class SignerSetup : IDisposable
{
    private readonly KeyLock _keyLock;
    private readonly ChainId _chain;

    private SignerSetup(KeyLock keyLock, KeyFileSigner signer, SigningRecordFile record, Genesis genesis, Action<string> log)
    {
        _keyLock = keyLock;
        Log = new CountedLog(log);
        Keys = new SignerKeys(signer, genesis.ChainId, genesis.Signatures, Log);
        _chain = genesis.ChainId;
        Desk = new SigningDesk(genesis.ChainId, record, Log);
    }

    public SignerKeys Keys { get; }

    public SignerGreeting Greeting => new(_chain, Keys.Present.Replica, PublicKeys.Of(Keys.Present));

    public SigningDesk Desk { get; }

    public CountedLog Log { get; }

    /// <summary>Loads the keys, and opens or creates the record. Several threads call <paramref name="log"/>.</summary>
    /// <exception cref="ConfigurationProblemException">A file cannot be used, or another process has the key.</exception>
    public static SignerSetup Load(Genesis genesis, string keyFile, string recordDirectory, Action<string> log, Action<string> inform)
    {
        var keys = ReplicaKeyFile.LoadOfAnyEpoch(keyFile, EpochConfiguration.Of(genesis));
        var signer = new KeyFileSigner(keys, keyFile, (line, isProblem) => (isProblem ? log : inform)(line));
        KeyLock? keyLock = null;
        try
        {
            keyLock = KeyLock.Acquire(keyFile);
            var record = SigningRecordFile.Open(recordDirectory, new RecordOwner(genesis.ChainId, signer.Replica));
            return new SignerSetup(keyLock, signer, record, genesis, log);
        }
        catch
        {
            keyLock?.Dispose();
            signer.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Desk.Dispose();
        Keys.Dispose();
        _keyLock.Dispose();
    }
}
