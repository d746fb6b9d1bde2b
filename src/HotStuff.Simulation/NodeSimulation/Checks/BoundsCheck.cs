using System.Buffers;
using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using HotStuff.Cluster;
using HotStuff.Network;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Walks the objects of a node, and compares the size of every collection with its bound. A collection that <see cref="KnownBounds"/> does
/// not list must stay small, so a new table without a bound is found too.
/// </summary>
internal sealed class BoundsCheck
{
    private const BindingFlags OwnMembers =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    // Allows for an entry per replica, connection, epoch or open request.
    private const long Small = 100;

    private const int ObjectBytes = 32;

    private static readonly PropertyInfo ActorOfCell = typeof(ActorCell).GetProperty("Actor", OwnMembers)!;
    private static readonly ConcurrentDictionary<Type, (FieldInfo Field, string? Name)[]> Fields = new();

    private readonly HashSet<object> _seen = new(ReferenceEqualityComparer.Instance);
    private readonly Stack<(object Value, string Name)> _pending = [];
    private readonly Dictionary<string, long> _bytes = new(StringComparer.Ordinal);

    /// <summary>The bytes of the buffers, blocks, batches and entries that <see cref="FindExcess"/> has seen.</summary>
    public long Bytes => _bytes.Values.Sum();

    /// <summary>The part of <see cref="Bytes"/> that is results kept for retries, or the state writer's copy of them.</summary>
    public long ResultBytes => _bytes.GetValueOrDefault("BatchResults.Encoded") + _bytes.GetValueOrDefault("StateWriter._part");

    /// <summary>The fields that hold most of <see cref="Bytes"/>.</summary>
    public string Largest => string.Join(", ", _bytes.OrderByDescending(held => held.Value).Take(3).Select(held => $"{held}"));

    /// <summary>The part of <see cref="Bytes"/> that waits to be sent to the replica at a host.</summary>
    public long QueuedFor(string host) =>
        _seen.OfType<SocketConnection>().Where(link => link.RemoteAddress.Host == host).Sum(link => link.Backlog.Bytes);

    /// <summary>Describes a collection of the node that exceeds its bound; null if there is none.</summary>
    public string? FindExcess(ReplicaNode node, Dictionary<string, long> bounds)
    {
        Add(node, nameof(ReplicaNode));
        AddActors(((ExtendedActorSystem)((IOperatedNode)node).ConsensusSystem).Guardian);
        return Walk(bounds);
    }

    private static int BytesOf(object value) => value switch
    {
        byte[] buffer => buffer.Length,
        ReadOnlyMemory<byte> slice => slice.Length,
        ArrayBufferWriter<byte> writer => writer.Capacity,
        Block block => block.Size,
        CommandBatch batch => batch.Encoded.Length,
        _ => ObjectBytes,
    };

    /// <summary>Whether a type is the node's. Blocks and batches are bounded by their decoders, and the state is the user's.</summary>
    private static bool IsOwn(Type type) => !type.IsArray
        && type.Assembly != typeof(BoundsCheck).Assembly
        && type.Assembly.FullName!.StartsWith("HotStuff.", StringComparison.Ordinal)
        && type != typeof(Block) && type != typeof(CommandBatch) && !type.IsAssignableTo(typeof(IStateMachine))
        && !type.IsAssignableTo(typeof(IEntries)) && type != typeof(EntryStore);

    private static bool IsPair(object value) =>
        value is ITuple || value.GetType().Name.StartsWith("KeyValuePair`", StringComparison.Ordinal);

    private static bool IsCollection(object value) => value switch
    {
        Array array => MayHoldCollections(array.GetType().GetElementType()!),
        // An immutable array cannot grow, and throws if it is the default.
        ValueType => false,
        _ => value is ICollection || (value is IEnumerable && value.GetType().Name.Contains("Set`", StringComparison.Ordinal)),
    };

    private static bool MayHoldCollections(Type type) =>
        !type.IsPrimitive && !type.IsEnum && !type.IsPointer && (!type.IsValueType || FieldsOf(type).Length > 0);

    /// <summary>The fields of a library's tuple have no name of their own, and take that of the field that holds the tuple.</summary>
    private static (FieldInfo Field, string? Name)[] FieldsOf(Type type) => Fields.GetOrAdd(type, static type =>
    [
        .. type.BaseType is { } parent && IsOwn(parent) ? FieldsOf(parent) : [],
        .. type.GetFields(OwnMembers)
            .Where(field => MayHoldCollections(field.FieldType))
            .Select(field => (field, IsOwn(type) ? $"{type.Name.Split('`')[0]}.{field.Name.TrimStart('<').Split('>')[0]}" : null)),
    ]);

    private string? Walk(Dictionary<string, long> bounds)
    {
        while (_pending.TryPop(out var next))
        {
            _bytes[next.Name] = _bytes.GetValueOrDefault(next.Name) + BytesOf(next.Value);
            if (IsOwn(next.Value.GetType()) || IsPair(next.Value))
            {
                foreach (var (field, name) in FieldsOf(next.Value.GetType()))
                    Add(field.GetValue(next.Value), name ?? next.Name);
            }
            else if (IsCollection(next.Value))
            {
                var items = ((IEnumerable)next.Value).Cast<object?>().ToList();
                var bound = bounds.GetValueOrDefault(next.Name, Small);
                if (next.Value is not Array && items.Count > bound)
                    return $"{next.Name} has {items.Count} entries, and may have {bound}";
                items.ForEach(item => Add(item, next.Name));
            }
        }

        return null;
    }

    private void Add(object? value, string name)
    {
        if (value is not null && MayHoldCollections(value.GetType()) && _seen.Add(value))
            _pending.Push((value, name));
    }

    private void AddActors(IActorRef parent)
    {
        foreach (var child in ActorTree.Children(parent).OrderBy(child => child.Path.Name, StringComparer.Ordinal))
        {
            if (((ActorRefWithCell)child).Underlying is not ActorCell cell)
                continue;
            Add(ActorOfCell.GetValue(cell), child.Path.Name);
            Add(cell.Mailbox?.MessageQueue, child.Path.Name);
            AddActors(child);
        }
    }
}
