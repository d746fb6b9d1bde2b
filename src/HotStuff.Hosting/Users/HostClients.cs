using HotStuff.Client;
using HotStuff.Typed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace HotStuff.Hosting;

/// <summary>Creates the <see cref="TypedClient"/> of each scope of services. All share one session.</summary>
internal sealed class HostClients(IServiceProvider root, IHotStuffClient client, EndUsers users, IOptions<HotStuffClientOptions> options)
{
    private readonly TypedClient _shared = new(
        new TypedClient(client) { Patience = options.Value.Patience ?? TypedClient.DefaultPatience }, new ScopedUsers(users, own: null));

    /// <summary>The container injects a singleton from its root, even during a request.</summary>
    public TypedClient Of(IServiceProvider scope) =>
        scope == root ? _shared : new TypedClient(_shared, new ScopedUsers(users, scope.GetRequiredService<HostCall>()));
}
