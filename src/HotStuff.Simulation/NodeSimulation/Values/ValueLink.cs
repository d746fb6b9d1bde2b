using System.Net.Sockets;
using HotStuff.PrivateValues;

namespace HotStuff.NodeSimulation;

/// <summary>
/// A host's connections for private values, on the simulated network. In place of HTTPS, a connection carries a ticket for the request and
/// its certificate, a byte that says whether it is served, and the response.
/// </summary>
internal sealed class ValueLink(ValueLink.Directory directory, SimulatedProcess process) : IValueNetwork
{
    private const int Port = 6553;
    private const int PacketBytes = 32 * 1024;

    public string Fingerprint { get; } = Convert.ToHexStringLower(process.RandomBytes(32));

    public long BytesPerSecond { get; init; } = long.MaxValue;

    /// <summary>A response ends after this many bytes.</summary>
    public long BreaksAfter { get; init; } = long.MaxValue;

    public bool AltersBytes { get; init; }

    public async Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation)
    {
        directory.Machines[Fingerprint] = process.Machine;
        var listener = await process.ListenAsync("", Port, cancellation);
        _ = listener.AcceptAsync((stream, _) => directory.World.Launch(process, () => ServeAsync(server, stream)), cancellation);
        return new Contact(Port, Fingerprint);
    }

    public async Task<Stream> FetchAsync(Source holder, FetchRequest request, CancellationToken cancellation)
    {
        Stream? stream = null;
        try
        {
            var machine = directory.Machines.GetValueOrDefault(holder.Contact.Fingerprint) ?? throw new SocketException();
            stream = await process.ConnectAsync($"{machine.Address}", Port, cancellation);
            directory.Tickets.Add((Fingerprint, holder.Contact.Fingerprint, request));
            await stream.WriteAsync(BitConverter.GetBytes(directory.Tickets.Count - 1), cancellation);
            await stream.ReadExactlyAsync(new byte[1], cancellation);
            (var response, stream) = (stream, null);
            return response;
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            throw new TransferException("is not reachable, or rejects the request");
        }
        finally
        {
            await (stream?.DisposeAsync() ?? default);
        }
    }

    public ValueTask DisposeAsync() => default;

    private async Task ServeAsync(ValueServer server, Stream stream)
    {
        await using var response = new Response(this, stream, process);
        try
        {
            var ticket = new byte[4];
            await stream.ReadExactlyAsync(ticket);
            var (from, to, request) = directory.Tickets[BitConverter.ToInt32(ticket)];
            if (to == Fingerprint && server.IsAdmitted(from, request.Reader))
                await server.RespondAsync(from, request, response, CancellationToken.None);
        }
        catch (Exception failure) when (failure is IOException or HotStuffException)
        {
            // The reader sees the connection end.
        }

        await stream.DisposeAsync();
    }

    /// <summary>What the links of a run share.</summary>
    internal sealed record Directory(NodeWorld World)
    {
        public Dictionary<string, Machine> Machines { get; } = new(StringComparer.Ordinal);

        public List<(string From, string To, FetchRequest Request)> Tickets { get; } = [];
    }

    private sealed class Response(ValueLink link, Stream connection, SimulatedProcess process) : MemoryStream
    {
        private long _sent;

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_sent == 0)
                await connection.WriteAsync(new byte[1], cancellationToken);
            for (; !buffer.IsEmpty; buffer = buffer[Math.Min(buffer.Length, PacketBytes)..])
            {
                var packet = buffer[..Math.Min(buffer.Length, PacketBytes)].ToArray();
                if ((_sent += packet.Length) > link.BreaksAfter)
                    throw new IOException("the link has failed");
                if (link.AltersBytes && packet.Length > 1)
                    packet[^1] ^= 1;
                await process.Delay(TimeSpan.FromSeconds((double)packet.Length / link.BytesPerSecond));
                await connection.WriteAsync(packet, cancellationToken);
            }
        }
    }
}
