using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Net.Pkcs11Interop.Common;
using Net.Pkcs11Interop.HighLevelAPI;

namespace HotStuff.CommandLine;

/// <summary>
/// The PKCS#11 library that the environment names. It is loaded at first use, and again after any failure, because libraries may find a
/// token that has returned only when they are initialized.
/// </summary>
internal sealed class Pkcs11Hsm(bool isUnattended) : IHsm, IDisposable
{
    public const string ModuleVariable = "HOTSTUFF_PKCS11_MODULE";

    private static readonly Lazy<Pkcs11InteropFactories> Factories = new(() =>
    {
        // Pkcs11Interop imports libdl.so, which glibc lacks since version 2.34.
        NativeLibrary.SetDllImportResolver(
            typeof(Pkcs11InteropFactories).Assembly,
            static (name, _, _) => name == "libdl" && NativeLibrary.TryLoad("libdl.so.2", out var handle) ? handle : 0);
        return new Pkcs11InteropFactories();
    });

    private readonly PinSource _pins = new(Variable(PinSource.FileVariable), Variable(PinSource.StateVariable), isUnattended);
    private readonly ConcurrentDictionary<string, Pkcs11Token> _tokens = new(StringComparer.Ordinal);
    private readonly Lock _opening = new();

    // Calls share this lock, and unloading the library excludes them.
    private readonly ReaderWriterLockSlim _loaded = new();
    private IPkcs11Library? _library;

    /// <summary>For commands that exit at the first failure. It may prompt for a PIN.</summary>
    public static Pkcs11Hsm Shared { get; } = CreateShared();

    public byte[] Generate(string token, byte[] id) => Use(token, open => Pkcs11Keys.Generate(open, id));

    public (byte[] Id, byte[] PublicKey) Adopt(string token, string label) => Use(token, open => Pkcs11Keys.Adopt(open, label));

    public byte[] Sign(string token, byte[] id, byte[] statement) => Use(token, open => open.Sign(id, statement));

    public void Dispose()
    {
        Unload();
        _loaded.Dispose();
    }

    private static Pkcs11Hsm CreateShared()
    {
        var hsm = new Pkcs11Hsm(isUnattended: false);
        AppDomain.CurrentDomain.ProcessExit += (_, _) => hsm.Unload();
        return hsm;
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    private static IPkcs11Library Load(string token)
    {
        const string Allowed = "allowed: the path of the vendor's PKCS#11 library";
        var module = Variable(ModuleVariable) ?? throw new HsmException(token, $"{ModuleVariable} is not set; {Allowed}");
        try
        {
            return Factories.Value.Pkcs11LibraryFactory.LoadPkcs11Library(Factories.Value, module, AppType.MultiThreaded);
        }
        catch (Exception e) when (e is UnmanagedException or LibraryArchitectureException or DllNotFoundException)
        {
            throw new HsmException(token, $"{ModuleVariable} is '{module}' ({e.Message}); {Allowed}", e);
        }
    }

    private T Use<T>(string label, Func<Pkcs11Token, T> operation)
    {
        var hasFailed = true;
        _loaded.EnterReadLock();
        try
        {
            var token = _tokens.TryGetValue(label, out var open) ? open : Open(label);
            var result = Pkcs11Call.Run(label, () => operation(token));
            hasFailed = false;
            return result;
        }
        finally
        {
            _loaded.ExitReadLock();
            if (hasFailed)
                Unload();
        }
    }

    private Pkcs11Token Open(string label)
    {
        lock (_opening)
        {
            _library ??= Pkcs11Call.Run(label, () => Load(label));
            return _tokens.GetOrAdd(label, name => Pkcs11Token.Open(_library, name, _pins));
        }
    }

    /// <summary>Also closes all sessions, which logs out.</summary>
    private void Unload()
    {
        using var watchdog = Pkcs11Call.Watchdog();
        _loaded.EnterWriteLock();
        try
        {
            _tokens.Clear();
            _library?.Dispose();
        }
        finally
        {
            _library = null;
            _loaded.ExitWriteLock();
        }
    }
}
