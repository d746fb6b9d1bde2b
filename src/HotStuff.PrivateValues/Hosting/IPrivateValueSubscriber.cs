using HotStuff.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.PrivateValues;

/// <summary>A subscriber that also keeps its member's private values. <c>AddSubscriber</c> runs it, and adds private values.</summary>
/// <remarks>
/// Store each value under its <see cref="PrivateValue.ToKey"/>, apart from the rows, which may come earlier or later. The stored keys
/// take the place of a position: the host compares them with the chain at each start, and after a reset or a failure.
/// </remarks>
public interface IPrivateValueSubscriber : ISubscriber
{
    /// <summary>Lists the keys of all stored values.</summary>
    IAsyncEnumerable<string> ListValuesAsync();

    /// <summary>Stores a value that this member has received or sent. Open it with the <see cref="PrivateValueClient"/>.</summary>
    /// <remarks>
    /// A value that fails is tried again, after the others. If <c>OpenJsonAsync</c> refuses its content, the host logs that, and skips it.
    /// </remarks>
    Task AddValueAsync(PrivateValue value, CancellationToken cancellationToken);

    /// <summary>Deletes values that this member can no longer open, because they are erased, revoked, or lost in a restore.</summary>
    Task EraseValuesAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken);

    static void ISubscriber.AddWorkers<T>(IServiceCollection services) =>
        SubscriberWorker<T>.Add<ValueWorker<T>>(services.AddPrivateValues(), "hotstuff-subscriber-values");
}
