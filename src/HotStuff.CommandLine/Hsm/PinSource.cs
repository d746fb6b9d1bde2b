using System.Collections.Concurrent;
using System.Text;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>
/// Supplies PINs, from a file or a terminal. Tokens lock after a few wrong PINs, so a marker file is written before each login with a PIN
/// file, and stays unless the login succeeds. No process tries again until an operator deletes the marker.
/// </summary>
/// <remarks>The marker has no hash of the PIN, from which a short or slightly mistyped PIN could be recovered.</remarks>
/// <param name="path">A PIN file, or a directory that has one for each label.</param>
/// <param name="stateDirectory">Where markers are written; null for the PIN file's directory.</param>
/// <param name="isUnattended">For a caller that retries by itself: never prompts, and never waits for another process's login.</param>
internal sealed class PinSource(string? path, string? stateDirectory, bool isUnattended)
{
    public const string FileVariable = "HOTSTUFF_PKCS11_PIN_FILE";
    public const string StateVariable = "HOTSTUFF_PKCS11_STATE_DIR";

    private const int MaxBytes = 1024;
    private static readonly TimeSpan OtherLoginTimeout = TimeSpan.FromSeconds(2);

    // The PIN that each token last accepted. Some tokens need a login for each session, and the user types the PIN only once.
    private readonly ConcurrentDictionary<string, byte[]> _accepted = new(StringComparer.Ordinal);

    /// <summary>Calls <paramref name="logIn"/> at most once. It returns null on success.</summary>
    /// <exception cref="HsmException">The login failed, or was not attempted.</exception>
    public void LogIn(string token, Func<byte[], LoginFailure?> logIn)
    {
        if (path is null)
        {
            var pin = _accepted.TryRemove(token, out var accepted) ? accepted : Prompt(token);
            if (logIn(pin) is { } typo)
                throw new HsmException(token, typo.Reason);
            _accepted[token] = pin;
            return;
        }

        // A label comes from a key file, and must not select another directory.
        var name = Uri.EscapeDataString(token);
        var file = Path.GetFullPath(Directory.Exists(path) ? Path.Combine(path, $"{name}.pin") : path);
        var marker = Path.GetFullPath(Path.Combine(stateDirectory ?? Path.GetDirectoryName(file)!, $"{name}.login-failed"));
        var advice = $"no further login is attempted, so that the token does not lock. Check the PIN in {file}, then delete {marker}";
        try
        {
            if (!SpinWait.SpinUntil(() => TryCreate(marker), isUnattended ? TimeSpan.Zero : OtherLoginTimeout))
                throw new HsmException(token, $"an earlier login failed or did not finish; {advice}");
            // Read only now: the operator corrects the PIN before deleting the marker.
            var failure = LogInWith(token, file, logIn);
            if (failure is { MayCount: true })
                throw new HsmException(token, $"{failure.Reason}; {advice}");
            File.Delete(marker);
            DurableFile.FlushDirectory(Path.GetDirectoryName(marker)!);
            if (failure is not null)
                throw new HsmException(token, failure.Reason);
        }
        catch (Exception e) when (FileErrors.Is(e))
        {
            throw new HsmException(
                token,
                $"cannot record the login in {marker}: {FileErrors.CauseOf(marker, e)}; "
                + $"check {FileVariable}, or set {StateVariable} to a writable directory that survives restarts",
                e);
        }
    }

    private LoginFailure? LogInWith(string token, string file, Func<byte[], LoginFailure?> logIn)
    {
        byte[] pin;
        try
        {
            pin = ConfigurationFile.Read(file, MaxBytes, secret: true).Span.TrimEnd("\r\n"u8).ToArray();
        }
        catch (ConfigurationProblemException problem)
        {
            return new LoginFailure(problem.Message, MayCount: false);
        }

        if (Ascii.Trim(pin).GetOffsetAndLength(pin.Length).Length is not (> 0 and var visible))
            return new LoginFailure($"{file} is empty; allowed: the user PIN", MayCount: false);
        var failure = logIn(pin);
        if (failure is null)
            _accepted[token] = pin;
        else if (failure.MayCount)
            _accepted.TryRemove(token, out _);
        else if (failure.IsAmbiguous && !pin.AsSpan().SequenceEqual(_accepted.GetValueOrDefault(token)))
            failure = failure with { MayCount = true };
        // A PIN may really have such spaces, so they are neither removed nor rejected.
        return failure is { MayCount: true } && visible < pin.Length
            ? failure with { Reason = $"{failure.Reason} (the file has white space before or after the PIN, which counts as part of it)" }
            : failure;
    }

    private static bool TryCreate(string marker)
    {
        try
        {
            DurableFile.Write(marker, [], FileMode.CreateNew);
        }
        // EEXIST, or ERROR_FILE_EXISTS on Windows. File.Exists would race with the process that deletes the marker.
        catch (IOException e) when (e.HResult is 17 or unchecked((int)0x80070050))
        {
            return false;
        }

        DurableFile.FlushDirectory(Path.GetDirectoryName(marker)!);
        return true;
    }

    private byte[] Prompt(string token)
    {
        if (isUnattended || Console.IsInputRedirected)
            throw new HsmException(token, $"{FileVariable} is not set; allowed: the path of a private file with the user PIN");
        Console.TreatControlCAsInput = true;
        Console.Error.Write($"PIN of the token '{Printable.Of(token)}': ");
        var pin = ReadHidden();
        Console.TreatControlCAsInput = false;
        Console.Error.WriteLine();
        return pin.Length > 0 ? Encoding.UTF8.GetBytes(pin) : throw new HsmException(token, "no PIN was entered");
    }

    /// <summary>Empty after Ctrl-C or Ctrl-D.</summary>
    private static string ReadHidden()
    {
        var pin = new StringBuilder();
        while (pin.Length <= MaxBytes && Console.ReadKey(intercept: true) is { KeyChar: not ('\x03' or '\x04') } key)
        {
            if (key.Key == ConsoleKey.Enter)
                return pin.ToString();
            if (key.Key == ConsoleKey.Backspace)
                pin.Length = Math.Max(0, pin.Length - 1);
            else if (!char.IsControl(key.KeyChar))
                pin.Append(key.KeyChar);
        }

        return "";
    }
}
