namespace HotStuff.Crypto;

/// <summary>Settings of a signer process. Without a token file, <see cref="SignerToken"/> applies.</summary>
internal sealed record SignerOptions(Genesis Genesis, string KeyFile, string RecordDirectory, SignerAddress Address, string? TokenFile);
