using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Benchmarks;

/// <summary>The owners of a local cluster, one for each replica. Their authority keys are in the cluster's directory.</summary>
internal sealed class LocalOwners(ClusterDirectory directory)
{
    /// <summary>Creates the authority keys, and adds the owners to the limits of a new chain.</summary>
    public ProtocolLimits AddTo(ProtocolLimits limits, int replicas)
    {
        var owners = Enumerable.Range(0, replicas).Select(Create).ToArray();
        return limits with { Authorities = new ClientAuthorities(owners.Select(owner => owner.Id)), Owners = new OwnerList(owners) };
    }

    /// <summary>Creates a client's key, and a grant from the owner of <paramref name="replica"/>.</summary>
    public CredentialFiles Grant(ChainId chain, int replica, string name)
    {
        var files = new CredentialFiles(FileOf(replica, $"{name}.key"), FileOf(replica, $"{name}.grant"));
        using var authority = ClientKey.Load(AuthorityFile(replica));
        using var client = ClientKey.Create(files.Key);
        GrantFile.Save(files.Grant, ClientGrant.Create(
            chain, authority.PublicKey.Span, client.PublicKey.Span, name, ClientRights.Read | ClientRights.Write, scope: "",
            DateTimeOffset.MaxValue, statement => authority.Sign(statement)));
        return files;
    }

    private static string NameOf(int replica) => $"owner-{replica}";

    private ListedOwner Create(int replica)
    {
        using var authority = ClientKey.Create(AuthorityFile(replica));
        return new ListedOwner(authority.ToString(), NameOf(replica), [authority.ToString()], [new ReplicaId(replica)]);
    }

    private string AuthorityFile(int replica) => FileOf(replica, "authority.key");

    private string FileOf(int replica, string name) => Path.Combine(directory.Root, $"{NameOf(replica)}.{name}");
}
