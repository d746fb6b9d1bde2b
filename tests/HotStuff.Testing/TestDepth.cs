namespace HotStuff.Testing;

/// <summary>How many samples the quick tests draw: a fifth by default, and all with <c>TEST_DEPTH=full</c>, as in CI.</summary>
public static class TestDepth
{
    private static readonly int Divisor = Environment.GetEnvironmentVariable("TEST_DEPTH") switch
    {
        null or "" or "quick" => 5,
        "full" => 1,
        var other => throw new InvalidOperationException($"TEST_DEPTH is '{other}', but must be quick or full"),
    };

    /// <summary>The number of samples to draw. Only for tests that judge each sample alone, so that any subset passes if all do.</summary>
    public static int Of(int samples) => (samples + Divisor - 1) / Divisor;
}
