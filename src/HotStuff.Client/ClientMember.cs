using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>The member whose authority has signed a client's grant, as the chain's epochs describe it.</summary>
public sealed class ClientMember
{
    private ClientMember(string id) => Id = id;

    /// <summary>The member's permanent id, which rules see as <see cref="StateMachine.ClientGrant.Owner"/>.</summary>
    public string Id { get; }

    /// <summary>The typed format of the first epoch in which the member had an authority.</summary>
    public int FirstTypedFormat { get; private init; }

    /// <summary>Whether an epoch has added its key without a name. It is a new member then, even if an earlier one holds the key.</summary>
    public bool JoinedUnnamed { get; private init; }

    /// <summary>Whether the latest epoch has no other authority.</summary>
    public bool IsAlone { get; private init; }

    /// <summary>The name with which the member has joined, or else its id. Unlike its current name, it never changes.</summary>
    internal string FirstName { get => field ?? Id; private init; }

    /// <summary>Finds the member of an authority key in the terms of all epochs, oldest first.</summary>
    /// <exception cref="HotStuffClientException">No epoch has the key, so its member is unknown.</exception>
    internal static ClientMember Of(string key, IReadOnlyList<ProtocolLimits> epochs)
    {
        var owners = epochs.FirstOrDefault(epoch => epoch.Authorities?.Keys.Contains(key) == true)?.Owners
            ?? throw new HotStuffClientException(ClientFailure.Denied, $"the grant is from {key}, which is no authority of this chain");
        var id = owners.IdOf(key);
        var (number, first) = epochs.Index().First(epoch => epoch.Item.Authorities?.Keys.Any(one => owners.IdOf(one) == id) == true);
        return new ClientMember(id)
        {
            FirstName = first.Owners.Of(id)?.Name ?? id,
            FirstTypedFormat = first.TypedFormat,
            JoinedUnnamed = number > 0 && first.Owners.Of(id) is null,
            IsAlone = epochs[^1].Authorities?.Keys is [_],
        };
    }
}
