using System.Net;
using System.Net.Sockets;

namespace HotStuff.NodeSimulation;

/// <summary>TCP between the machines of a run: listening ports, connections, latency, bandwidth and partitions.</summary>
internal sealed class SimulatedNetwork(Agenda agenda, NodePlan plan, Dice dice)
{
    /// <summary>How often TCP retransmits over a link that is cut.</summary>
    public static readonly TimeSpan Retransmission = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<IPAddress, Machine> _machines = [];
    private readonly Dictionary<IPEndPoint, Listener> _listeners = [];
    private readonly List<SimulatedStream> _streams = [];
    private int _processes;
    private int _ports;

    public Agenda Agenda => agenda;

    /// <summary>The bytes that a connection buffers before a write has to wait for the reader.</summary>
    public int Window => plan.Window;

    /// <summary>Each says whether packets from one machine to another are lost.</summary>
    public List<Func<Machine, Machine, bool>> Cuts { get; } = [];

    /// <summary>The longest extra delay of a packet, as lost packets cause it.</summary>
    public TimeSpan Jitter { get; set; }

    /// <summary>How far the wall clocks of all machines have jumped.</summary>
    public TimeSpan Jump { get; set; }

    /// <summary>Called for each new connection with its two ends, the connecting one first, and the port.</summary>
    public Action<SimulatedStream, SimulatedStream, int> Connected { get; set; } = (_, _, _) => { };

    public IReadOnlyList<SimulatedStream> Streams => _streams;

    public int NextProcessNumber() => ++_processes;

    public void Add(Machine machine) => _machines.Add(machine.Address, machine);

    /// <summary>Gives a machine another address. Nothing answers at the old one any more.</summary>
    public void Move(Machine machine, IPAddress address)
    {
        _machines.Remove(machine.Address);
        machine.Address = address;
        Add(machine);
    }

    public bool IsCut(Machine from, Machine to) => to.IsOff || (from != to && Cuts.Exists(cuts => cuts(from, to)));

    /// <summary>Queues bytes on the sender's uplink, and returns the time until they arrive.</summary>
    public TimeSpan Transmit(Machine from, Machine to, int bytes)
    {
        if (from == to)
            return TimeSpan.FromMicroseconds(20);
        var start = from.UplinkFreeAt > agenda.Now ? from.UplinkFreeAt : agenda.Now;
        from.UplinkFreeAt = start + TimeSpan.FromSeconds(from.Uplink is null ? (double)bytes / plan.Bandwidth : 0);
        var extra = Jitter > TimeSpan.Zero && dice.Chance(200) ? Jitter : plan.Latency / 4;
        return from.UplinkFreeAt - agenda.Now + plan.Latency + dice.Between(TimeSpan.Zero, extra);
    }

    public IListener Listen(SimulatedProcess process, int port)
    {
        var listener = new Listener(this, process, new IPEndPoint(process.Machine.Address, port));
        return _listeners.TryAdd(listener.LocalEndPoints[0], listener)
            ? listener
            : throw new SocketException((int)SocketError.AddressAlreadyInUse);
    }

    public async Task<Stream> ConnectAsync(SimulatedProcess process, IPEndPoint remote, CancellationToken cancellation)
    {
        var (from, to) = (process.Machine, _machines.GetValueOrDefault(remote.Address));
        while (to is null || IsCut(from, to) || IsCut(to, from))
            await Task.Delay(Retransmission, process.Time, cancellation);
        await Task.Delay(2 * Transmit(from, to, 0), process.Time, cancellation);
        if (_listeners.GetValueOrDefault(remote) is not { Accepted: { } accepted } listener)
            throw new SocketException((int)SocketError.ConnectionRefused);
        var (near, far) = SimulatedStream.Pair(process, listener.Process);
        _streams.AddRange(near, far);
        Connected(near, far, remote.Port);
        var local = new IPEndPoint(from.Address, 32768 + (_ports++ % 32768));
        listener.Process.Soon(() => accepted(far, local));
        return near;
    }

    public void Forget(SimulatedStream stream) => _streams.Remove(stream);

    /// <summary>Closes the ports and connections of a process that has died.</summary>
    public void Release(SimulatedProcess process)
    {
        foreach (var listener in _listeners.Values.Where(listener => listener.Process == process).ToList())
            listener.Dispose();
        foreach (var stream in _streams.FindAll(stream => stream.Owner == process))
            stream.Dispose();
    }

    private sealed class Listener(SimulatedNetwork network, SimulatedProcess process, IPEndPoint endPoint) : IListener
    {
        public SimulatedProcess Process => process;

        public IReadOnlyList<IPEndPoint> LocalEndPoints => [endPoint];

        public Action<Stream, IPEndPoint>? Accepted { get; private set; }

        public async Task AcceptAsync(Action<Stream, IPEndPoint> accepted, CancellationToken stop)
        {
            Accepted = (stream, remote) =>
            {
                if (stop.IsCancellationRequested)
                    stream.Dispose();
                else
                    accepted(stream, remote);
            };
            await Task.Delay(Timeout.InfiniteTimeSpan, process.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        public void Dispose()
        {
            if (network._listeners.GetValueOrDefault(endPoint) == this)
                network._listeners.Remove(endPoint);
        }
    }
}
