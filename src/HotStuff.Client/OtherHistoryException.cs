using System.Diagnostics.CodeAnalysis;

namespace HotStuff.Client;

/// <summary>The position of a <see cref="KeyValueWatch"/> is not part of the chain's history.</summary>
[SuppressMessage("Design", "CA1064:Exceptions should be public", Justification = "Only the internal watch throws it.")]
internal sealed class OtherHistoryException(string message) : HotStuffException(message);
