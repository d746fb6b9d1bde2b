using System.Diagnostics;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Serialization;
using HdrHistogram;
using HdrHistogram.Utilities;

namespace HotStuff.Laboratory;

/// <summary>
/// A latency histogram from one microsecond to ten minutes. Not thread-safe. Its JSON form is HdrHistogram's compressed encoding in base64,
/// so histograms of several processes merge without loss.
/// </summary>
[JsonConverter(typeof(LatencyRecorderConverter))]
internal sealed class LatencyRecorder
{
    private const long HighestMicroseconds = 600_000_000;
    private const int SignificantDigits = 3;
    private const int TicksPerHalving = 5;
    private const double PerMillisecond = 1000;
    private const int CompressedHeaderSize = 2 * sizeof(int);
    private const int MaxEncoding = 1024 * 1024;

    private readonly HistogramBase _microseconds;

    /// <summary>With three significant digits.</summary>
    public LatencyRecorder()
        : this(new LongHistogram(HighestMicroseconds, SignificantDigits))
    {
    }

    private LatencyRecorder(HistogramBase microseconds) => _microseconds = microseconds;

    /// <summary>Two significant digits in 13 KB, for use in large numbers.</summary>
    public static LatencyRecorder Coarse() => new(new IntHistogram(HighestMicroseconds, SignificantDigits - 1));

    public static LatencyRecorder Sum(IEnumerable<LatencyRecorder?> parts)
    {
        var sum = new LatencyRecorder();
        foreach (var part in parts.OfType<LatencyRecorder>())
            sum.Add(part);
        return sum;
    }

    public long Count => _microseconds.TotalCount;

    public void Record(long stopwatchTicks, long count)
    {
        var microseconds = stopwatchTicks * 1_000_000.0 / Stopwatch.Frequency;
        _microseconds.RecordValueWithCount((long)Math.Clamp(microseconds, 1, HighestMicroseconds), count);
    }

    public void Add(LatencyRecorder other) => _microseconds.Add(other._microseconds);

    public void Reset() => _microseconds.Reset();

    public LatencySummary Summarize() => Count == 0
        ? LatencySummary.None
        : new LatencySummary(
            Milliseconds(_microseconds.GetMean()),
            Milliseconds(_microseconds.GetStdDeviation()),
            Percentile(50),
            Percentile(95),
            Percentile(99),
            Milliseconds(_microseconds.GetMaxValue()));

    /// <summary>In milliseconds; 0 if empty.</summary>
    public double Percentile(double percentile) => Count == 0 ? 0 : Milliseconds(_microseconds.GetValueAtPercentile(percentile));

    /// <summary>The cumulative distribution in ascending order, with fractions in (0, 1].</summary>
    public IEnumerable<(double Ms, double Fraction)> Distribution()
    {
        long seen = 0;
        foreach (var value in _microseconds.RecordedValues())
        {
            seen += value.CountAddedInThisIterationStep;
            yield return (Milliseconds(value.ValueIteratedTo), (double)seen / Count);
        }
    }

    /// <summary>Writes percentiles in milliseconds as HdrHistogram's tools write and plot them.</summary>
    public void WriteDistribution(TextWriter writer) =>
        _microseconds.OutputPercentileDistribution(writer, TicksPerHalving, PerMillisecond);

    /// <summary>HdrHistogram's compressed encoding.</summary>
    public byte[] Encode()
    {
        var buffer = ByteBuffer.Allocate(_microseconds.GetNeededByteBufferCapacity());
        var encoded = new byte[_microseconds.EncodeIntoCompressedByteBuffer(buffer)];
        buffer.Position = 0;
        for (var i = 0; i < encoded.Length; i++)
            encoded[i] = buffer.Get();
        return encoded;
    }

    /// <summary>
    /// Reverses <see cref="Encode"/>; null if malformed. Decompresses here, because the library reads the stream only once and so rejects
    /// long histograms.
    /// </summary>
    public static LatencyRecorder? TryDecode(byte[] encoded)
    {
        try
        {
            // Two 32-bit words, cookie and length, precede the zlib stream.
            using var zlib = new ZLibStream(
                new MemoryStream(encoded, CompressedHeaderSize, encoded.Length - CompressedHeaderSize), CompressionMode.Decompress);
            var plain = new byte[MaxEncoding];
            var length = zlib.ReadAtLeast(plain, plain.Length, throwOnEndOfStream: false);
            return new LatencyRecorder(HistogramEncoding.DecodeFromByteBuffer(ByteBuffer.Allocate(plain[..length]), 0, null));
        }
        catch (Exception e)
            when (e is ArgumentException or IndexOutOfRangeException or InvalidDataException or NotSupportedException or OverflowException)
        {
            return null;
        }
    }

    private static double Milliseconds(double microseconds) => Math.Round(microseconds / PerMillisecond, 3);
}

/// <summary>Latency statistics in milliseconds.</summary>
internal sealed record LatencySummary(double Mean, double Stddev, double P50, double P95, double P99, double Max)
{
    public static LatencySummary None { get; } = new(0, 0, 0, 0, 0, 0);
}

/// <summary>A <see cref="LatencyRecorder"/> as base64 of its encoding.</summary>
internal sealed class LatencyRecorderConverter : JsonConverter<LatencyRecorder>
{
    public override LatencyRecorder Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.TokenType == JsonTokenType.String && reader.TryGetBytesFromBase64(out var encoded)
        && LatencyRecorder.TryDecode(encoded) is { } recorder
            ? recorder
            : throw new JsonException("not an encoded histogram");

    public override void Write(Utf8JsonWriter writer, LatencyRecorder value, JsonSerializerOptions options) =>
        writer.WriteBase64StringValue(value.Encode());
}
