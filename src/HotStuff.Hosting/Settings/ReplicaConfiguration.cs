using HotStuff.Signer;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace HotStuff.Hosting;

/// <summary>
/// Builds replica settings. In ascending precedence: defaults, HOCON file, HOTSTUFF__ variables, host configuration, code.
/// </summary>
internal sealed class ReplicaConfiguration(
    IConfiguration configuration,
    IHostEnvironment environment,
    IOptions<HotStuffReplicaOptions> options,
    ILoggerFactory loggers,
    IEnumerable<ReplicaDefault> defaults)
{
    // The user's spelling of each key.
    private readonly Dictionary<string, string> _names = new(StringComparer.Ordinal);

    /// <summary>Reads all settings. Paths are relative to the content root.</summary>
    /// <exception cref="SettingsException">A key or value is invalid; the message quotes the key as written.</exception>
    public NodeSettings Read()
    {
        var code = options.Value;
        var variables = Environment.GetEnvironmentVariables();
        var given = new Dictionary<string, string>(StringComparer.Ordinal);
        var configured = ConfiguredKeys.In(configuration, code.ConfigurationSection, variables).ToLookup(NamesTheFile);
        // The loader would reject a variable that names the file, because it is no key of that file.
        foreach (var setting in configured[true])
            variables.Remove(setting.Name);
        foreach (var setting in configured[false].Concat(InCode(code)))
        {
            var key = NodeConfiguration.Find(setting.Spelling) ?? throw NodeConfiguration.Unknown(KeyLike(setting.Spelling), setting.Name);
            (given[key], _names[key]) = (setting.Value, setting.Name);
        }

        var file = FromContentRoot(code.ConfigFile ?? (configured[true].LastOrDefault().Value is { Length: > 0 } path ? path : null));
        try
        {
            return WithFullPaths(NodeSettings.From(NodeConfiguration.Load(file, variables, given, Defaults())));
        }
        catch (SettingsException problem)
        {
            throw AsWritten(problem);
        }
    }

    /// <summary>Rewrites an error with the user's spelling of the key.</summary>
    public SettingsException AsWritten(SettingsException problem)
    {
        // Messages begin with the key.
        var message = problem.Message;
        var key = message[..Math.Max(0, message.IndexOfAny([' ', ':']))];
        if (!_names.TryGetValue(key, out var name))
            return problem;
        // Nesting the original would only repeat the message.
        var written = $"{name}{message[key.Length..]}";
        return problem.InnerException is { } cause ? new SettingsException(written, cause) : new SettingsException(written);
    }

    private static bool NamesTheFile(WrittenSetting setting) =>
        EnvironmentKeys.Find(setting.Spelling, [nameof(HotStuffReplicaOptions.ConfigFile)]) is not null;

    private static IEnumerable<WrittenSetting> InCode(HotStuffReplicaOptions code)
    {
        (string Key, string? Value, string Property)[] properties =
        [
            ("genesis-file", code.GenesisFile, nameof(code.GenesisFile)),
            ("key-file", code.KeyFile, nameof(code.KeyFile)),
            ("data-directory", code.DataDirectory, nameof(code.DataDirectory)),
        ];
        return code.Settings.Select(setting => new WrittenSetting(setting.Key, setting.Value, setting.Key))
            .Concat(
                from property in properties
                where property.Value is not null
                select new WrittenSetting(property.Key, property.Value, $"{nameof(HotStuffReplicaOptions)}.{property.Property}"));
    }

    /// <summary>Normalizes a spelling, to suggest similar keys.</summary>
    private static string KeyLike(string spelling)
    {
        var words = string.Concat(spelling.Select((letter, i) => StartsWord(i) ? $"-{letter}" : $"{letter}"));
        var key = words.Replace(':', '.').Replace('_', '-').ToLowerInvariant();
        return key.StartsWith("hotstuff.", StringComparison.Ordinal) ? key : $"hotstuff.{key}";

        bool StartsWord(int i) => i > 0 && char.IsUpper(spelling[i]) && char.IsLower(spelling[i - 1]);
    }

    private Dictionary<string, string> Defaults()
    {
        var implied = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var setting in defaults)
            implied[setting.Key] = setting.Value;
        // Follow the host's debug level.
        if (loggers.CreateLogger(HostedReplica.LogCategory).IsEnabled(LogLevel.Debug))
            implied.TryAdd("hotstuff.log-level", "debug");
        return implied;
    }

    private NodeSettings WithFullPaths(NodeSettings settings) => settings with
    {
        GenesisFile = FromContentRoot(settings.GenesisFile),
        KeyFile = FromContentRoot(settings.KeyFile),
        NextEpochFile = FromContentRoot(settings.NextEpochFile),
        DataDirectory = FromContentRoot(settings.DataDirectory),
        ArchiveDirectory = FromContentRoot(settings.ArchiveDirectory),
        RecordFile = FromContentRoot(settings.RecordFile),
        Signer = new SignerSettings(FromContentRoot(settings.Signer.Address), FromContentRoot(settings.Signer.TokenFile)),
        Ops = settings.Ops with { SecretFile = FromContentRoot(settings.Ops.SecretFile) },
        Http = settings.Http with
        {
            TokenFile = FromContentRoot(settings.Http.TokenFile),
            ReadTokenFile = FromContentRoot(settings.Http.ReadTokenFile),
            CertificateFile = FromContentRoot(settings.Http.CertificateFile),
            CertificateKeyFile = FromContentRoot(settings.Http.CertificateKeyFile),
            ClientKeyFile = FromContentRoot(settings.Http.ClientKeyFile),
            GrantFile = FromContentRoot(settings.Http.GrantFile),
        },
        Commands = settings.Commands with
        {
            TokenFile = FromContentRoot(settings.Commands.TokenFile),
            CertificateFile = FromContentRoot(settings.Commands.CertificateFile),
            CertificateKeyFile = FromContentRoot(settings.Commands.CertificateKeyFile),
            TrustedCertificatesFile = FromContentRoot(settings.Commands.TrustedCertificatesFile),
        },
    };

    private SignerAddress? FromContentRoot(SignerAddress? address) => address is SignerAddress.Local local
        ? SignerAddress.OfPath(FromContentRoot(local.Path), out var problem)
            ?? throw SettingsReader.Refused("signer.address", $"{address}", SignerAddress.Allowed, problem)
        : address;

    [return: System.Diagnostics.CodeAnalysis.NotNullIfNotNull(nameof(path))]
    private string? FromContentRoot(string? path) => path is null ? null : Path.Combine(environment.ContentRootPath, path);
}
