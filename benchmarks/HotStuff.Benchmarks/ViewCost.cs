using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Benchmarks;

/// <summary>Counts the messages, bytes and verifications of a view in the simulator, with real keys and the real encoding.</summary>
internal sealed class ViewCost
{
    private const int FirstView = 4;
    private const int Views = 4;

    private readonly SimulatedCluster _cluster;
    private readonly IQuorumScheme[] _schemes;
    private readonly MessageVerifier[] _verifiers;
    private long _messages;
    private long _bytes;

    private ViewCost(int replicas, string signatures)
    {
        var (genesis, keys) = KeyGenerator.Create("views", replicas, ChainOptions.Default with { Signatures = signatures });
        _cluster = new SimulatedCluster(
            replicas,
            new ReplicaOptions { Limits = genesis.Limits with { MaxBlockCommands = 1 } },
            new SimulatedKeys(genesis.Committee, [.. keys.Select(key => key.CreateSigner())], () => new MessageVerifier(genesis)),
            protocol: genesis.Protocol)
        {
            Inquires = false,
            Arrived = (envelope, _) => Count(envelope),
        };

        // Simulated replicas share one verifier, whose cache would hide most of the work.
        _schemes = [.. keys.Select(_ => genesis.CreateScheme(new ShareCache()))];
        var identities = new IdentityKeys(genesis);
        _verifiers = [.. _schemes.Select(scheme => new MessageVerifier(genesis.Committee, scheme, identities))];
    }

    public static int Run(int replicas)
    {
        foreach (var signatures in SignatureSuites.Names)
            Console.WriteLine($"{signatures}, per view: {new ViewCost(replicas, signatures).Measure()}");
        return 0;
    }

    private string Measure()
    {
        var committee = _cluster.Keys.Committee;
        using var client = ClientSigner.Create(committee.Chain, Height.Genesis);
        _cluster.Start();
        for (var sequence = 1; sequence <= FirstView + Views; sequence++)
        {
            var batch = CommandBatch.Create(committee.Chain, client, sequence, new Height(1000), [KeyValueCommand.Noop([])]);
            foreach (var leader in committee.Validators.Take(FirstView + Views + 1))
                _cluster.Submit(leader, batch);
        }

        _cluster.RunUntil(() => _cluster.Replicas.All(replica => replica.View.Number > FirstView + Views), TimeSpan.FromMinutes(1));
        return $"{_messages / Views} messages, {_bytes / Views} bytes, "
            + $"{_verifiers.Sum(verifier => verifier.CertificateVerifications) / Views} certificates and "
            + $"{_schemes.OfType<Ed25519QuorumScheme>().Sum(scheme => scheme.Verifications) / Views} Ed25519 shares verified";
    }

    private void Count(Envelope envelope)
    {
        switch (envelope.Message)
        {
            case Proposal { Block: { View.Number: >= FirstView and < FirstView + Views } block }:
                _verifiers[envelope.ToNode].Verify(new Unverified<QuorumCertificate>(block.Justify));
                break;
            case Vote { Statement.View.Number: >= FirstView and < FirstView + Views } vote:
                // Nodes do not verify the votes that arrive after the certificate.
                if (vote.Statement.View > _cluster.Replicas[envelope.ToNode].Status.HighQcView)
                    _verifiers[envelope.ToNode].Verify(new Unverified<Vote>(vote));
                break;
            default:
                return;
        }

        _messages++;
        _bytes += WireEncoder.Encode((ConsensusMessage)envelope.Message, UInt128.MaxValue).Bytes.Length;
    }
}
