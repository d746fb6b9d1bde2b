using HotStuff.ClientProtocol;

namespace HotStuff.Client.Sessions;

/// <summary>How a connection to a replica, or an attempt to connect, has ended.</summary>
/// <param name="NetworkError">The message of this machine's operating system, if it could not connect.</param>
/// <param name="Refusal">The replica's rejection, which is not authenticated.</param>
internal sealed record LinkFailure(string? NetworkError = null, Refused? Refusal = null);
