using System.Runtime.CompilerServices;
using HotStuff.Client;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>The clients with which one process acts for the named authorities. Each connects when it is first used.</summary>
internal sealed class OwnerClients
{
    // A user's workload gets only a TypedClient, and reaches the other owners' clients through it.
    private static readonly ConditionalWeakTable<TypedClient, OwnerClients> Siblings = [];

    private readonly NodeWorld _world;
    private readonly SimulatedClient _first;
    private readonly Dictionary<string, TypedClient> _clients = new(StringComparer.Ordinal);

    private OwnerClients(NodeWorld world, SimulatedClient first)
    {
        (_world, _first) = (world, first);
        Authorities = [.. world.Plan.NamedAuthorities.Select(owner => owner.Name)];
        if (Authorities.Count > 0)
            _clients.Add(Authorities[0], first.Typed);
    }

    public IReadOnlyList<string> Authorities { get; }

    /// <summary>The client of the first authority, or the one without a grant.</summary>
    public TypedClient First => _first.Typed;

    public static OwnerClients Of(NodeWorld world, SimulatedClient first) => Siblings.GetValue(first.Typed, _ => new(world, first));

    /// <summary>Null for a client outside a simulation.</summary>
    public static OwnerClients? Find(TypedClient client) => Siblings.TryGetValue(client, out var owners) ? owners : null;

    public TypedClient Pick() => Authorities.Count == 0 ? First : As(_first.Dice.Pick(Authorities));

    public TypedClient As(string authority)
    {
        if (_clients.TryGetValue(authority, out var known))
            return known;
        var options = _first.Options with { Credentials = _world.Operator.Grant(_first.Process, authority, new GrantTerms()) };
        var client = _clients[authority] = new TypedClient(new ReconnectingClient(options)) { Patience = First.Patience };
        Siblings.Add(client, this);
        return client;
    }
}
