using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Typed;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace HotStuff.Hosting;

/// <summary>Creates the options of a host's client.</summary>
internal sealed class ClientConfiguration(
    IOptions<HotStuffClientOptions> options,
    ReplicaConfiguration replica,
    IHostEnvironment environment,
    StartFailure failure,
    ILogger<HotStuffClient> log)
{
    /// <summary>The chain; null until the client exists, and if a test has replaced the client.</summary>
    public Genesis? Genesis { get; private set; }

    /// <exception cref="SettingsException">A value is wrong.</exception>
    /// <exception cref="ConfigurationProblemException">The genesis file cannot be read.</exception>
    public ClientOptions Read()
    {
        try
        {
            return ReadAndCheck();
        }
        catch (HotStuffException problem)
        {
            failure.Tell(problem);
            throw;
        }
    }

    private ClientOptions ReadAndCheck()
    {
        var given = options.Value;
        if (given.Patience <= TimeSpan.Zero || given.Patience > TypedClient.MaxPatience)
            throw new SettingsException($"{ClientSection.Name}:{nameof(given.Patience)} is {given.Patience}; allowed: above 0, up to 1 h");
        if (given.MaxStreams < 1)
            throw new SettingsException($"{ClientSection.Name}:{nameof(given.MaxStreams)} is {given.MaxStreams}; allowed: 1 or more");
        var genesisFile = PathOf(given.GenesisFile);
        var defaults = new ClientOptions { Genesis = Genesis = Genesis.Load(genesisFile) };
        if (given.IntendedChains.Where(file => file != given.GenesisFile && IsOtherChain(file, Genesis)).ToList() is [var other, ..])
        {
            throw new SettingsException(
                $"this host asks for the chains of {PathOf(other)} and {genesisFile}, but has only one client: "
                + "connect to the second chain with HotStuffClient.ConnectAsync, instead of AddTypedClient or AddHotStuffClient");
        }

        var read = defaults with
        {
            EpochFile = given.EpochFile is { } epoch ? Path.Combine(environment.ContentRootPath, epoch) : null,
            Tls = given.Tls ?? defaults.Tls,
            Credentials = CredentialsOf(given),
            MaxOutstanding = given.MaxOutstanding ?? defaults.MaxOutstanding,
            ResendAfter = given.ResendAfter ?? defaults.ResendAfter,
            OverallTimeout = given.OverallTimeout ?? defaults.OverallTimeout,
            ConnectTimeout = given.ConnectTimeout ?? defaults.ConnectTimeout,
            Gateways = given.Gateways ?? defaults.Gateways,
            PreferredGateway = given.PreferredGateway ?? defaults.PreferredGateway,
            HistoryChanged = epoch => log.HistoryChanged(epoch.Number),
        };
        return read.Problem() is { } wrong ? throw new SettingsException($"{ClientSection.Name}:{wrong}") : read;
    }

    private string PathOf(string? genesisFile) =>
        genesisFile is null ? replica.Read().GenesisFile : Path.Combine(environment.ContentRootPath, genesisFile);

    private bool IsOtherChain(string? genesisFile, Genesis used)
    {
        try
        {
            // The replica still has to read a pipe.
            return PathOf(genesisFile) is var path && !ConfigurationFile.IsPipe(path) && Genesis.Load(path).ChainId != used.ChainId;
        }
        catch (HotStuffException)
        {
            // A later registration may just supply the file that an earlier one lacks.
            return false;
        }
    }

    private ClientCredentials? CredentialsOf(HotStuffClientOptions given) => (given.ClientKeyFile, given.GrantFile) switch
    {
        (null, null) => null,
        ({ } key, { } grant) => ClientCredentials.Load(
            Path.Combine(environment.ContentRootPath, key), Path.Combine(environment.ContentRootPath, grant)),
        var (key, _) => throw new SettingsException(
            $"{ClientSection.Name}:{(key is null ? nameof(given.ClientKeyFile) : nameof(given.GrantFile))} is missing; "
            + "allowed: both or none"),
    };
}
