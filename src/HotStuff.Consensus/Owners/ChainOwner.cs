namespace HotStuff.Consensus;

/// <summary>An organization whose authority grants rights on a chain.</summary>
/// <param name="Id">Its permanent id in lower-case hexadecimal digits: normally its first authority key. Store this value in rows.</param>
/// <param name="Name">
/// Its unique name, such as <c>alpha</c>. It equals <paramref name="Id"/> until the chain lists a name, and never changes after that.
/// </param>
public sealed record ChainOwner(string Id, string Name);
