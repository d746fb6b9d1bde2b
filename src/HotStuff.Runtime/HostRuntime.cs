using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace HotStuff;

/// <summary>
/// Everything nondeterministic that a replica or client gets from its machine: clock, randomness, threads and sockets. The node simulator
/// overrides the virtual members, so that a seed decides them. The build bans the direct APIs (BannedSymbols.Seeded.txt).
/// </summary>
internal class HostRuntime
{
    /// <summary>The real machine.</summary>
    public static HostRuntime Default { get; } = new();

    public virtual TimeProvider Time => TimeProvider.System;

    public virtual int Cores => Environment.ProcessorCount;

    /// <summary>Fills the bytes with cryptographically secure randomness.</summary>
    public virtual void FillRandom(Span<byte> bytes) => RandomNumberGenerator.Fill(bytes);

    public byte[] RandomBytes(int count)
    {
        var bytes = new byte[count];
        FillRandom(bytes);
        return bytes;
    }

    public UInt128 RandomNumber() => BinaryPrimitives.ReadUInt128BigEndian(RandomBytes(16));

    public int RandomBelow(int bound) => (int)(RandomNumber() % (uint)bound);

    /// <summary>Starts an async method on the thread pool.</summary>
    public virtual Task Run(Func<Task> work) => Task.Run(work);

    /// <summary>Runs work that blocks, such as an fsync, without holding a thread of the pool.</summary>
    public virtual Task RunBlocking(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public virtual void Queue(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    /// <summary>Runs the action for each index below the count, in any order and possibly in parallel.</summary>
    public virtual void ForEach(int count, Action<int> action) => Parallel.For(0, count, action);

    /// <param name="name">The name of the worker's thread.</param>
    /// <param name="failed">Receives a job's exception. Later jobs still run.</param>
    public virtual IWorker CreateWorker(string name, Action<Exception> failed) => new ThreadWorker(name, failed);

    /// <summary>Cancels the source, and runs its callbacks on another thread.</summary>
    public virtual Task CancelAsync(CancellationTokenSource source) => source.CancelAsync();

    /// <summary>
    /// The task to pass to WaitAsync, WhenAny or WhenAll in place of one with asynchronous continuations, such as a delay that can be
    /// canceled. They would complete on the thread pool, even in a synchronization context.
    /// </summary>
    public virtual Task Relay(Task task) => task;

    /// <inheritdoc cref="Relay(Task)"/>
    public virtual Task<T> Relay<T>(Task<T> task) => task;

    /// <summary>Opens a TCP connection. On a real machine the stream is a <see cref="NetworkStream"/>.</summary>
    public virtual async Task<Stream> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        new NetworkStream(await TcpDialer.ConnectAsync(host, port, cancellation), ownsSocket: true);

    /// <exception cref="SocketException">The host name is unknown, or the address cannot be bound.</exception>
    public virtual async Task<IListener> ListenAsync(string host, int port, CancellationToken cancellation) =>
        TcpPort.Listen(await HostAddresses.ToListenOnAsync(host, cancellation), port, backlog: 512);

    /// <summary>Marks a path that only faults reach. The simulator reports the paths that its seeds miss.</summary>
    public virtual void Reached(RarePath path)
    {
    }
}

/// <summary>A listening TCP port.</summary>
internal interface IListener : IDisposable
{
    IReadOnlyList<IPEndPoint> LocalEndPoints { get; }

    /// <summary>Accepts connections until <paramref name="stop"/> is canceled, which must happen before the disposal.</summary>
    Task AcceptAsync(Action<Stream, IPEndPoint> accepted, CancellationToken stop);
}
