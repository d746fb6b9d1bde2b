using System.Security.Cryptography;

namespace HotStuff.Transport;

/// <summary>A certificate or a grant that a process uses.</summary>
internal interface ICredential
{
    /// <summary>Receives a log line for each renewal.</summary>
    Action<string>? Renewed { get; set; }

    DateTimeOffset Expiry { get; }

    /// <summary>Describes a problem with the credential or its replacement in one line; null if there is none.</summary>
    string? Problem();
}

/// <summary>A credential that is reloaded when its files change. An unusable one never replaces a usable one. Thread-safe.</summary>
internal class CredentialFile<T> : ICredential
    where T : class
{
    private const int MaxFileBytes = 1024 * 1024;

    // Polling is rate-limited, because reading two files takes longer than most of a handshake.
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    // Grace period before invalid new files are reported. It is longer than a renewal takes to replace both files.
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(15);

    private readonly string _kind;
    private readonly string _prefix;
    private readonly (string Own, string? Key)? _files;
    private readonly Func<Loaded<T>> _load;
    private readonly Lock _lock = new();
    private volatile Loaded<T> _inUse;

    // Each content is parsed once. It may wait here for days, until it becomes usable.
    private (string Hash, Lazy<Loaded<T>> Content) _onDisk;
    private Func<T, string?> _whyUnfit = _ => null;
    private (long Since, string Why)? _refused;
    private long _polled;

    /// <param name="kind">The credential's name in messages, such as "grant".</param>
    /// <param name="file">The credential's file; null if it has none, and so never changes.</param>
    /// <param name="keyFile">The file of its private key, if it has one.</param>
    /// <param name="load">Reads the files, or throws a <see cref="HotStuffException"/>.</param>
    /// <param name="time">The clock.</param>
    public CredentialFile(string kind, string? file, string? keyFile, Func<Loaded<T>> load, TimeProvider time)
    {
        (_kind, _prefix, _load, Time) = (kind, file is null ? "" : $"{file}: ", load, time);
        if (file is not null && !ConfigurationFile.IsPipe(file) && (keyFile is null || !ConfigurationFile.IsPipe(keyFile)))
            _files = (file, keyFile);
        _onDisk = (HashFiles(), new(load));
        _inUse = _onDisk.Content.Value;
        _polled = time.GetTimestamp();
    }

    public Action<string>? Renewed { get; set; }

    public TimeProvider Time { get; }

    /// <summary>The credential for new connections or sessions.</summary>
    public T Current => Poll().Value;

    /// <summary>The result of the last poll. Unlike <see cref="Current"/>, it never waits for the disk.</summary>
    public T InUse => _inUse.Value;

    public DateTimeOffset Expiry => Poll().Validity.Until;

    public string? Problem()
    {
        lock (_lock)
        {
            var problem = Poll().Validity.ProblemAt(Time.GetUtcNow());
            if (_refused is var (since, why) && Time.GetElapsedTime(since) > GracePeriod)
                return $"{why}; the {_kind} from before is still used{(problem is null ? "" : $", which {problem}")}";
            var advice = _files is null ? "" : "; a new file is used without a restart";
            return problem is null ? null : $"{_prefix}the {_kind} {problem}{advice}";
        }
    }

    /// <summary>Sets what makes a credential unusable besides its dates, and looks at the files again at once.</summary>
    public void Require(Func<T, string?> whyUnfit)
    {
        lock (_lock)
        {
            _whyUnfit = whyUnfit;
            Reload();
        }
    }

    /// <summary>Looks at the files, unless it has just done so.</summary>
    public Loaded<T> Poll()
    {
        lock (_lock)
        {
            if (Time.GetElapsedTime(_polled) > PollInterval)
                Reload();
            return _inUse;
        }
    }

    private static string HashOf(string? file, bool isSecret) =>
        file is null ? "" : Convert.ToHexString(SHA256.HashData(ConfigurationFile.ReadBytes(file, MaxFileBytes, isSecret)));

    private string HashFiles() => HashOf(_files?.Own, isSecret: false) + HashOf(_files?.Key, isSecret: true);

    private void Reload()
    {
        _polled = Time.GetTimestamp();
        try
        {
            if (HashFiles() is var hash && hash != _onDisk.Hash)
                _onDisk = (hash, new(_load));
            if (!ReferenceEquals(_onDisk.Content.Value, _inUse))
                Renew(_onDisk.Content.Value);
            _refused = null;
        }
        catch (HotStuffException problem)
        {
            // A renewal may have replaced only one file so far.
            _refused = (_refused?.Since ?? _polled, problem.Message);
        }
    }

    private void Renew(Loaded<T> next)
    {
        if (WhyUnusable(next) is { } problem && WhyUnusable(_inUse) is null)
            throw new ConfigurationProblemException($"{_prefix}the {_kind} {problem}");
        _inUse = next;
        Renewed?.Invoke($"{_prefix}the new {_kind} is in use, and expires on {Validity.Written(next.Validity.Until)}");
    }

    private string? WhyUnusable(Loaded<T> credential)
    {
        var now = Time.GetUtcNow();
        return credential.Validity.Contains(now) ? _whyUnfit(credential.Value) : credential.Validity.ProblemAt(now);
    }
}

/// <summary>The content of a <see cref="CredentialFile{T}"/>.</summary>
internal sealed record Loaded<T>(T Value, Validity Validity);
