using Akka.Configuration;
using HotStuff.Client;

namespace HotStuff.Persistence;

/// <summary>Keeps an application out of an empty default space while its member has events in another space.</summary>
/// <remarks>
/// The default space follows the name of the actor system, so a renamed application would recover empty. It cannot be told from a second
/// application, so its user must choose. Leases are not checked, because an application may keep its events elsewhere.
/// </remarks>
internal sealed class RenameGuard(StoreClient store, Config root, bool isDefaultSpace)
{
    private volatile bool _mayUse = !isDefaultSpace;

    /// <summary><paramref name="hasData"/> tells that the caller has just read data from the space.</summary>
    /// <exception cref="ConfigurationException">The space is empty, and another is not.</exception>
    public async ValueTask CheckAsync(bool hasData, CancellationToken cancellation)
    {
        if (!_mayUse && !hasData)
        {
            var own = await store.SpaceAsync(cancellation);
            var used = await ListAsync(own[..(own.IndexOf('/', StringComparison.Ordinal) + 1)], cancellation);
            // An application may keep its events in a space that it names, and only its snapshots in the default one.
            if (used.Count > 0 && !used.Contains(own) && used.Except(PluginSections.SpacesOfStores(root), StringComparer.Ordinal).Any()
                && await new IndexReader(store, EventIndex.Ids, "").EndAsync(cancellation) is { Position: 0 })
            {
                throw new ConfigurationException(
                    $"set {StoreSettings.Section}.space, because this actor system's default space is empty, but there are events in "
                    + $"\"{string.Join("\", \"", used)}\". If the actor system was renamed, use its earlier space. "
                    + $"A new application uses \"{own}\"");
            }
        }

        _mayUse = true;
    }

    /// <summary>The query sees the state of the caller's linearizable read.</summary>
    private async Task<List<string>> ListAsync(string prefix, CancellationToken cancellation)
    {
        var query = StoreClient.InSpace(prefix, StoreClient.Request(EventOperation.Spaces, ""));
        List<string> spaces = [];
        try
        {
            var response = StoreClient.Open((await store.Client.QueryAsync(query, cancellation)).Result);
            while (response.HasMore)
                spaces.Add(response.Text());
        }
        catch (HotStuffClientException denial) when (denial.Reason == ClientFailure.Denied)
        {
            // The grant's scope names this space, and would have denied the first read of a renamed application.
        }
        catch (StoreException unknown) when (unknown.Status == EventStatus.Malformed)
        {
            // Replicas of 0.7.0 cannot list spaces.
        }

        return spaces;
    }
}
