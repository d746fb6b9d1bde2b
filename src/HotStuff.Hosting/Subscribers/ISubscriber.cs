using HotStuff.Typed;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Hosting;

/// <summary>Keeps a copy of the tables in a database of its own. <c>AddSubscriber</c> runs it.</summary>
/// <remarks>
/// The host makes one call at a time, each in a new scope of services. After an exception it pauses, and loads the position again.
/// </remarks>
public interface ISubscriber
{
    /// <summary>Returns the stored <see cref="CopyUpdate.Position"/>; null for a new copy. This is the first call.</summary>
    Task<string?> LoadPositionAsync(CancellationToken cancellationToken);

    /// <summary>Applies an update, and stores its position in the same transaction.</summary>
    Task ApplyAsync(CopyUpdate update, CancellationToken cancellationToken);

    /// <summary>Lets another package's interface add its worker, so that no second registration can be forgotten.</summary>
    internal static virtual void AddWorkers<T>(IServiceCollection services)
        where T : class, ISubscriber
    {
    }
}
