using System.Diagnostics.CodeAnalysis;

namespace HotStuff.Client.Sessions;

/// <summary>A connection has started from epochs that the chain has lost.</summary>
[SuppressMessage("Design", "CA1064:Exceptions should be public", Justification = "The client catches it, and connects again.")]
internal sealed class LostHistoryException(ClientOptions retry) : HotStuffException("the chain has lost the remembered epochs")
{
    /// <summary>The options for the next connection.</summary>
    public ClientOptions Retry => retry;
}
