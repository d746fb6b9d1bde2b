using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace HotStuff.PrivateValues;

/// <summary>Connects the members of a test within its process.</summary>
internal sealed class MemoryNetwork : IValueNetwork
{
    // Weak, because a test need not dispose its members.
    private static readonly ConcurrentDictionary<string, WeakReference<ValueServer>> Servers = new(StringComparer.Ordinal);

    public string Fingerprint { get; } = RandomNumberGenerator.GetHexString(2 * SHA256.HashSizeInBytes, lowercase: true);

    public Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation)
    {
        Servers[Fingerprint] = new WeakReference<ValueServer>(server);
        return Task.FromResult(new Contact(Port: 1, Fingerprint));
    }

    public async Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation)
    {
        if (!Servers.TryGetValue(holder.Contact.Fingerprint, out var known) || !known.TryGetTarget(out var server))
            throw new TransferException("is not running");
        var response = new MemoryStream();
        try
        {
            if (!await server.RespondAsync(Fingerprint, request, response, cancellation))
                throw new TransferException("does not know this host");
        }
        catch (HotStuffClientException)
        {
            throw new TransferException("cannot read the chain");
        }

        response.Position = 0;
        return response;
    }

    public ValueTask DisposeAsync()
    {
        Servers.TryRemove(Fingerprint, out _);
        return ValueTask.CompletedTask;
    }
}
