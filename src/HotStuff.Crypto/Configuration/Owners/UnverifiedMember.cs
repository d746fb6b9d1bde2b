using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>A member file inside a genesis or epoch file, whose signatures have not been verified.</summary>
internal sealed record UnverifiedMember(string Name, string IdentityKey, string? Authority)
{
    /// <summary>The whole member file.</summary>
    public string Json { get; private init; } = "{}";

    public static UnverifiedMember Decode(JsonFields member) =>
        new(member.Text("name"), member.Text("identityKey"), member.OptionalText("authority")) { Json = member.Json };

    public static UnverifiedMember Of(Member member) =>
        new(member.Name, member.IdentityKey, member.Authority) { Json = member.Encode().ToJsonString() };

    /// <summary>The owners of epoch 0. A genesis file has their member files in the order of their replicas.</summary>
    public static IEnumerable<ListedOwner> AsFounders(IEnumerable<UnverifiedMember> files) =>
        files.Select((file, i) => file.AsOwnerOf(new ReplicaId(i)));

    /// <summary>The entry with which this member joins a list of owners.</summary>
    public ListedOwner AsOwnerOf(ReplicaId replica) => new(Authority ?? IdentityKey, Name, Authority is null ? [] : [Authority], [replica]);

    /// <summary>The validator or observer with this member's identity key.</summary>
    public ReplicaId? NodeIn(EpochTerms terms) => terms.Nodes.FirstOrDefault(node => node.IdentityKey == IdentityKey)?.Replica;

    /// <exception cref="ConfigurationProblemException">The file is malformed, or not what its owner signed.</exception>
    public Member Verify(string source) => Member.Decode(JsonFields.Parse(source, Encoding.UTF8.GetBytes(Json)));
}
