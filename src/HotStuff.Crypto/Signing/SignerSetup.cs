namespace HotStuff.Crypto;

/// <summary>A signer's state: the replica's keys, locked against other processes, and the signing record.</summary>
internal sealed class SignerSetup : IDisposable
{
    private readonly KeyLock _keyLock;

    private SignerSetup(KeyLock keyLock, KeyFileSigner signer, SigningRecordFile record, Genesis genesis, Action<string> log)
    {
        _keyLock = keyLock;
        Signer = signer;
        Log = new CountedLog(log);
        Keys = new SignerKeys(signer, genesis.ChainId, genesis.Signatures, Log);
        Greeting = new SignerGreeting(genesis.ChainId, signer.Replica, Keys.Present);
        Desk = new SigningDesk(genesis.ChainId, record, Log);
    }

    public KeyFileSigner Signer { get; }

    public SignerKeys Keys { get; }

    public SignerGreeting Greeting { get; }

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
