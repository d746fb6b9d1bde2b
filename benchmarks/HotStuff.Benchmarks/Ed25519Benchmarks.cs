using BenchmarkDotNet.Attributes;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Benchmarks;

/// <summary>Ed25519: what a replica does for each vote and each certificate.</summary>
[MemoryDiagnoser]
public class Ed25519Benchmarks
{
    private readonly Signed _small = new(4);
    private readonly Signed _large = new(32);

    [Benchmark]
    public bool Verify_a_share() => _small.Scheme.VerifyShare(_small.Statement, _small.Shares[0]);

    /// <summary>By what shares are looked up before they are verified.</summary>
    [Benchmark]
    public Digest Find_the_key_of_a_share() => ShareCache.KeyOf(_small.Statement, _small.Shares[0]);

    [Benchmark]
    public bool Verify_a_certificate_of_3() => _small.Scheme.VerifyCombined(_small.Statement, _small.Certificate);

    [Benchmark]
    public bool Verify_a_certificate_of_22() => _large.Scheme.VerifyCombined(_large.Statement, _large.Certificate);

    [Benchmark]
    public void Sign_a_share() => _small.Signer.SignShare(_small.Statement);

    /// <summary>A committee, and what all of it have signed.</summary>
    private sealed class Signed
    {
        public Signed(int replicas)
        {
            var (genesis, keys) = KeyGenerator.Create("benchmark", replicas);
            var statement = new VoteStatement(Epoch.Genesis, new View(1), new BlockId(Digest.Of("block"u8)), Phase.Generic);
            Statement = SignedBytes.Vote(genesis.ChainId, statement);
            Signer = keys[0].CreateSigner();
            Shares = [.. keys.Select(key => new SignatureShare(key.Replica, key.CreateSigner().SignShare(Statement)))];
            Scheme = genesis.CreateScheme();
            Certificate = ((CombineResult.Combined)Scheme.Combine(Statement, Shares)).Signature;
        }

        public byte[] Statement { get; }

        public ReplicaSigner Signer { get; }

        public SignatureShare[] Shares { get; }

        public IQuorumScheme Scheme { get; }

        public Signature Certificate { get; }
    }
}
