using System.Diagnostics;

namespace HotStuff.Testing;

/// <summary>SoftHSM's tokens in a test's directory. Only child processes can use them: the library reads the native environment.</summary>
public sealed class SoftHsm(TemporaryDirectory directory)
{
    private static readonly string[] Prefixes = ["/usr", "/usr/local", "/opt/homebrew"];

    private string? _imitation;

    /// <summary>The library's path; null unless it is installed with its tool.</summary>
    public static string? Module { get; } = Prefixes
        .Where(prefix => File.Exists($"{prefix}/bin/softhsm2-util"))
        .Select(prefix => $"{prefix}/lib/softhsm/libsofthsm2.so")
        .FirstOrDefault(File.Exists);

    /// <summary>The directory with all tokens.</summary>
    public string Tokens => directory.File("tokens");

    private string Settings => directory.File("softhsm2.conf");

    /// <summary>Creates a token and its PIN file.</summary>
    public void CreateToken(string label, string pin)
    {
        Directory.CreateDirectory(Tokens);
        File.WriteAllText(Settings, $"directories.tokendir = {Tokens}\n");
        string[] options = ["--init-token", "--free", "--label", label, "--pin", pin, "--so-pin", "officer"];
        Assert.Equal(0, SystemProgram.Run("env", [$"SOFTHSM2_CONF={Settings}", "softhsm2-util", .. options]));
        WritePin(label, pin);
    }

    /// <summary>Makes the tokens behave like a device that imitated-hsm.c knows.</summary>
    public void Imitate(string device) => _imitation = Compile("imitation.so", "-shared", "-fPIC", $"-D{device}");

    /// <summary>Generates a key in the only token, as a vendor's tool would. imitated-hsm.c lists the kinds.</summary>
    public void GenerateKey(string pin, string label, string id, string kind = "sensitive") =>
        Assert.Equal(0, SystemProgram.Run("env", $"SOFTHSM2_CONF={Settings}", Compile("vendor-tool", "-DTOOL"), pin, label, id, kind));

    /// <summary>Changes only the PIN file.</summary>
    public void WritePin(string label, string pin)
    {
        var file = directory.File($"{label}.pin");
        File.WriteAllText(file, $"{pin}\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    /// <summary>Runs <c>hotstuff</c> in the directory. Spaces separate the arguments.</summary>
    public Task<ProcessResult> RunAsync(string line) => HotStuffProcess.RunAsync(Configure, Eventually.Deadline, line.Split(' '));

    /// <summary>Starts <c>hotstuff</c> in the directory.</summary>
    public TestProcess Start(string line) => HotStuffProcess.Start(Configure, line.Split(' '));

    private string Compile(string name, params string[] options)
    {
        var (source, output) = (Path.Combine(Checkout.Root, "tests", "HotStuff.Testing", "imitated-hsm.c"), directory.File(name));
        if (!File.Exists(output))
            Assert.Equal(0, SystemProgram.Run("cc", [.. options, $"-DSOFTHSM=\"{Module}\"", "-o", output, source, "-ldl"]));
        return output;
    }

    private void Configure(ProcessStartInfo info)
    {
        info.WorkingDirectory = directory.Path;
        info.Environment["SOFTHSM2_CONF"] = Settings;
        info.Environment["HOTSTUFF_PKCS11_MODULE"] = _imitation ?? Module;
        info.Environment["HOTSTUFF_PKCS11_PIN_FILE"] = directory.Path;
        info.Environment.Remove("HOTSTUFF_PKCS11_STATE_DIR");
    }
}
