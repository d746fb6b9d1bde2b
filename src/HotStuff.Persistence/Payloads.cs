using Akka.Actor;
using Akka.Persistence;
using Serializers = Akka.Serialization.Serialization;

namespace HotStuff.Persistence;

/// <summary>Encodes events and snapshots with Akka's serializers: serializer id, manifest, bytes, adapter's manifest, padding.</summary>
internal sealed class Payloads(ActorSystem system)
{
    public WireWriter Write(object value, string? adapterManifest = null, int minBytes = 0)
    {
        var payload = Serializers.WithTransport((ExtendedActorSystem)system, () =>
        {
            var serializer = system.Serialization.FindSerializerFor(value);
            return new WireWriter().Number((uint)serializer.Identifier).Text(Serializers.ManifestFor(serializer, value) ?? "")
                .Bytes(serializer.ToBinary(value)).Text(adapterManifest ?? "");
        });
        return payload.Bytes(new byte[Math.Max(0, minBytes - payload.Length)]);
    }

    public (object Value, string AdapterManifest) Read(ReadOnlyMemory<byte> payload)
    {
        var from = new WireReader(payload);
        var (serializer, manifest) = ((int)from.Number(uint.MaxValue), from.Text(int.MaxValue));
        var (bytes, adapterManifest, _) = (from.Bytes(), from.Text(int.MaxValue), from.Bytes());
        return from.IsComplete
            ? (system.Serialization.Deserialize(bytes.ToArray(), serializer, manifest), adapterManifest)
            : throw new InvalidDataException("a stored event or snapshot was not written by this plugin");
    }

    public Persistent Read(IndexEntry entry)
    {
        var (value, manifest) = Read(entry.Record.Payload);
        return new Persistent(value, entry.Sequence, entry.Id, manifest, writerGuid: entry.Record.Writer, timestamp: entry.Record.Ticks);
    }
}
