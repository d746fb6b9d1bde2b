using System.Security.Cryptography;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>Sockets, thread pool and random choices of a client. Simulations replace them to replay a run in one thread.</summary>
internal class ClientRuntime
{
    public static ClientRuntime Default { get; } = new();

    public virtual Task<Stream> ConnectAsync(ReplicaDialer dialer, Validator validator, CancellationToken cancellation) =>
        dialer.ConnectAsync(validator, cancellation);

    public virtual Task Run(Func<Task> work) => Task.Run(work);

    public virtual void Queue(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    public virtual Task CancelAsync(CancellationTokenSource source) => source.CancelAsync();

    public virtual int RandomBelow(int bound) => RandomNumberGenerator.GetInt32(bound);

    /// <summary>
    /// The task to pass to WaitAsync or WhenAny in place of one with asynchronous continuations. Both would complete on the thread pool,
    /// even in a synchronization context.
    /// </summary>
    public virtual Task Relay(Task task) => task;

    /// <inheritdoc cref="Relay(Task)"/>
    public virtual Task<T> Relay<T>(Task<T> task) => task;
}
