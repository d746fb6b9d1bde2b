using System.Collections.Immutable;
using System.Diagnostics;

namespace HotStuff.Laboratory;

/// <summary>Forwards, delays or drops IPv4 packets like netem, which some kernels lack. Packet loss is not seeded.</summary>
/// <param name="ports">The address of port i ends in i + 1.</param>
internal sealed class VirtualSwitch(IReadOnlyList<TunDevice> ports)
{
    private const int Version4 = 4;
    private const int HeaderSize = 20;
    private const int LastByteOfDestination = 19;

    private readonly PriorityQueue<(byte[] Packet, int To), long> _late = new();
    private volatile NetworkConditions _conditions = NetworkConditions.Fine;
    private bool _ended;

    /// <summary>Changes do not affect packets in flight.</summary>
    public NetworkConditions Conditions
    {
        get => _conditions;
        set => _conditions = value;
    }

    /// <summary>Forwards each port's packets until its interface is gone.</summary>
    public void Start()
    {
        // Reads block, so each port has a thread.
        for (var i = 0; i < ports.Count; i++)
        {
            var port = i;
            new Thread(() => Carry(port)) { IsBackground = true, Name = $"switch port {port}" }.Start();
        }

        new Thread(DeliverLate) { IsBackground = true, Name = "switch delay" }.Start();
    }

    /// <summary>Stops the thread that delivers delayed packets.</summary>
    public void End()
    {
        lock (_late)
        {
            _ended = true;
            Monitor.Pulse(_late);
        }
    }

    private void Carry(int from)
    {
        var buffer = new byte[TunDevice.MaxPacket];
        while (ports[from].Read(buffer) is > 0 and var length)
        {
            var to = buffer[LastByteOfDestination] - 1;
            var conditions = _conditions;
            if (length < HeaderSize || buffer[0] >> 4 != Version4 || to < 0 || to >= ports.Count || !conditions.Reaches(from, to)
                || (conditions.Loss > 0 && Random.Shared.NextDouble() < conditions.Loss))
            {
                continue;
            }

            if (conditions.Delay == TimeSpan.Zero)
                ports[to].Write(buffer.AsSpan(0, length));
            else
                Delay(buffer[..length], to, conditions.Delay);
        }
    }

    private void Delay(byte[] packet, int to, TimeSpan delay)
    {
        var due = Stopwatch.GetTimestamp() + (long)(delay.TotalSeconds * Stopwatch.Frequency);
        lock (_late)
        {
            _late.Enqueue((packet, to), due);
            Monitor.Pulse(_late);
        }
    }

    private void DeliverLate()
    {
        while (NextDue() is { } late)
            ports[late.To].Write(late.Packet);
    }

    /// <summary>Blocks until a packet is due; null after shutdown.</summary>
    private (byte[] Packet, int To)? NextDue()
    {
        lock (_late)
        {
            while (!_ended)
            {
                if (!_late.TryPeek(out _, out var due))
                {
                    Monitor.Wait(_late);
                    continue;
                }

                var left = due - Stopwatch.GetTimestamp();
                if (left <= 0)
                    return _late.Dequeue();
                Monitor.Wait(_late, TimeSpan.FromMilliseconds(Math.Ceiling(left * 1000.0 / Stopwatch.Frequency)));
            }

            return null;
        }
    }
}

/// <summary>A partition, a packet delay and a loss probability (0 to 1).</summary>
/// <remarks>Ports in <paramref name="Side"/> and <paramref name="Others"/> cannot reach each other. Unlisted ports reach all.</remarks>
internal sealed record NetworkConditions(ImmutableHashSet<int> Side, ImmutableHashSet<int> Others, TimeSpan Delay, double Loss)
{
    public static NetworkConditions Fine { get; } = new([], [], TimeSpan.Zero, 0);

    /// <summary>Separates one side from the remaining <paramref name="ports"/>.</summary>
    public static NetworkConditions Cut(IEnumerable<int> side, IEnumerable<int> ports)
    {
        ImmutableHashSet<int> one = [.. side];
        return Fine with { Side = one, Others = [.. ports.Where(port => !one.Contains(port))] };
    }

    public bool Reaches(int from, int to) => !(Side.Contains(from) && Others.Contains(to)) && !(Others.Contains(from) && Side.Contains(to));
}
