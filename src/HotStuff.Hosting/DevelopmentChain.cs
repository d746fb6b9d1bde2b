using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting;

/// <summary>A chain with one replica and one owner, on which a program runs without any setup.</summary>
public static class DevelopmentChain
{
    private const string Owner = "developer";

    /// <summary>
    /// Creates a chain in the content root, unless that has a <c>genesis.json</c>. On this chain, the host's client acts for the owner
    /// <c>developer</c>. The method does nothing if the section <c>HotStuff</c> names a genesis file or a settings file. Outside the
    /// environment Development, the replica starts only on a chain that was founded in another way.
    /// </summary>
    /// <param name="builder">The host's builder.</param>
    /// <param name="stateMachine">Any instance of the state machine. A new chain gets its name and its latest version.</param>
    /// <exception cref="HotStuffException">A file cannot be read or written.</exception>
    public static void UseDevelopmentChain(this IHostApplicationBuilder builder, IStateMachine stateMachine)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(stateMachine);
        string[] chosen = [nameof(HotStuffReplicaOptions.GenesisFile), nameof(HotStuffReplicaOptions.ConfigFile)];
        var settings = builder.Configuration.GetSection("HotStuff").GetChildren();
        if (DocumentHost.IsAsked || settings.Any(one => EnvironmentKeys.Find(one.Key, chosen) is not null))
            return;

        var files = new Files(builder.Environment.ContentRootPath);
        if (!builder.Environment.IsDevelopment())
        {
            builder.Services.PostConfigure<HotStuffReplicaOptions>(replica => RequireOtherChain(replica, files, builder.Environment));
            return;
        }

        if (!File.Exists(files.Genesis))
            Create(files, stateMachine);
        builder.Services.PostConfigure<HotStuffClientOptions>(client =>
        {
            if (client is { GenesisFile: null, ClientKeyFile: null, GrantFile: null } && IsDevelopmentChain(files))
                (client.ClientKeyFile, client.GrantFile) = (files.Key, files.Grant);
        });
    }

    // The grant stays behind when the user replaces the chain with another.
    private static bool IsDevelopmentChain(Files files) => File.Exists(files.Grant)
        && Genesis.Load(files.Genesis).Limits.Authorities?.Contains(GrantFile.Load(files.Grant).Authority.Span) == true;

    private static void RequireOtherChain(HotStuffReplicaOptions code, Files files, IHostEnvironment environment)
    {
        var namesChain = code is not { GenesisFile: null, ConfigFile: null }
            || code.Settings.Keys.Any(key => NodeConfiguration.Find(key) == "hotstuff.genesis-file");
        if (!namesChain && (!File.Exists(files.Genesis) || IsDevelopmentChain(files)))
        {
            throw new SettingsException(
                $"{files.Genesis} is {(File.Exists(files.Genesis) ? "a development chain" : "missing")}, and the environment is "
                + $"{environment.EnvironmentName}: give the program its chain's genesis file, or set DOTNET_ENVIRONMENT=Development");
        }
    }

    private static void Create(Files files, IStateMachine machine)
    {
        // One key is both the authority's and the client's.
        using var key = File.Exists(files.Key) ? ClientKey.Load(files.Key) : ClientKey.Create(files.Key);
        var limits = ChainOptions.Default.Limits.WithOwners([new ListedOwner($"{key}", Owner, [$"{key}"], [new ReplicaId(0)])]);
        var chain = new ChainOptions { Limits = limits }.For(machine.StateMachineName, machine.LatestVersion);
        var (genesis, keys) = KeyGenerator.Create("development", replicas: 1, chain);
        ReplicaKeyFile.Save(files.ReplicaKey, keys[0]);
        GrantFile.Save(files.Grant, ClientGrant.Create(
            genesis.ChainId, key.PublicKey.Span, key.PublicKey.Span, "service", ClientRights.Read | ClientRights.Write, scope: "",
            DateTimeOffset.MaxValue, statement => key.Sign(statement)));
        // Last, so that it marks a complete chain.
        genesis.Save(files.Genesis);
    }

    private sealed record Files(string Root)
    {
        public string Genesis => Path.Combine(Root, "genesis.json");

        public string ReplicaKey => Path.Combine(Root, "replica.key");

        public string Key => Path.Combine(Root, $"{Owner}.key");

        public string Grant => Path.Combine(Root, $"{Owner}.grant");
    }
}
