using Akka.Persistence;
using Akka.Persistence.Fsm;

namespace HotStuff.Persistence;

/// <summary>
/// Writes the snapshots in which Akka wraps an application's data, because Akka's serializer would ignore the plugin's for that data.
/// The format is that of Akka's Persistence.proto, so Akka's serializer reads them.
/// </summary>
internal static class SnapshotWrappers
{
    public static bool IsWrapper(object value) => value is AtLeastOnceDeliverySnapshot
        || (value.GetType() is { IsGenericType: true } type
            && type.GetGenericTypeDefinition() == typeof(PersistentFSM.PersistentFSMSnapshot<>));

    public static byte[] Write(object wrapper, Func<object, Serialized> serialize)
    {
        var to = new WireWriter();
        if (wrapper is AtLeastOnceDeliverySnapshot deliveries)
        {
            to.Field(1, deliveries.CurrentDeliveryId);
            foreach (var one in deliveries.UnconfirmedDeliveries)
                to.Field(2, new WireWriter().Field(1, one.DeliveryId).Field(2, $"{one.Destination}").Field(3, serialize(one.Message)).Span);
        }
        else
        {
            to.Field(1, (string)Property("StateIdentifier")!).Field(2, serialize(Property("Data")!));
            if (Property("Timeout") is TimeSpan { Ticks: > 0 } timeout)
                to.Field(3, (long)timeout.TotalMilliseconds);
        }

        return to.Span.ToArray();

        object? Property(string name) => wrapper.GetType().GetProperty(name)!.GetValue(wrapper);
    }

    // WireWriter encodes numbers and lengths as Protobuf does.
    private static WireWriter Field(this WireWriter to, int number, long value) => to.Number(number << 3).Number(value);

    private static WireWriter Field(this WireWriter to, int number, ReadOnlySpan<byte> value) => to.Number((number << 3) | 2).Bytes(value);

    private static WireWriter Field(this WireWriter to, int number, string value) => to.Field(number, WireWriter.Strict.GetBytes(value));

    private static WireWriter Field(this WireWriter to, int number, Serialized value) =>
        to.Field(number, new WireWriter().Field(1, (uint)value.SerializerId).Field(2, value.Bytes).Field(3, value.Manifest).Span);
}
