using System.Diagnostics;
using System.Text;

namespace HotStuff.Packages.Tests;

/// <summary>A Bash session that ends at the first command that fails. Its background processes end with it.</summary>
internal sealed class Terminal : IDisposable
{
    private const string Prompt = "-- the commands have succeeded --";

    private readonly TestProcess _bash;

    public Terminal(ProcessStartInfo bash)
    {
        _bash = TestProcess.Start(bash);
        _bash.StandardInput.WriteLine("exec 2>&1; set -e -o pipefail; trap 'kill -9 $(jobs -pr) 2> /dev/null' EXIT");
    }

    /// <summary>Runs commands, and fails unless all of them succeed in time.</summary>
    /// <returns>The commands' output and error output.</returns>
    public async Task<string> TypeAsync(string commands)
    {
        // Without the redirection, a command could read the input that is meant for Bash.
        await _bash.StandardInput.WriteLineAsync($"{{ {commands}\n}} < /dev/null; echo; echo '{Prompt}'");

        var output = new StringBuilder();
        using var timeout = new CancellationTokenSource(Shell.Bound);
        while (await ReadLineAsync(timeout.Token) is { } line)
        {
            if (line == Prompt)
                return output.ToString().Trim();
            output.AppendLine(line);
        }

        Assert.Fail($"these commands failed or timed out:\n{commands}\n\n{output}");
        return "";
    }

    public void Dispose() => _bash.Dispose();

    private async Task<string?> ReadLineAsync(CancellationToken timeout)
    {
        try
        {
            return await _bash.StandardOutput.ReadLineAsync(timeout);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }
}
