using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>What a grant gives a client. Without an <paramref name="Expiry"/>, it never expires.</summary>
internal sealed record GrantTerms(
    string Name = "client", ClientRights Rights = ClientRights.Read | ClientRights.Write, string Scope = "", DateTimeOffset? Expiry = null);
