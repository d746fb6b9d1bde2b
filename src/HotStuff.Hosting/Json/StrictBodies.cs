using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace HotStuff.Hosting;

/// <summary>
/// Rejects a JSON body that is not valid in its charset, which by default is UTF-8. ASP.NET Core would replace the invalid bytes, pass
/// them on in a JsonElement, or report a problem that does not name the encoding.
/// </summary>
internal sealed class StrictBodies : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use((http, rest) =>
    {
        if (EncodingOf(http.Request) is { } encoding)
            http.Request.Body = new CheckedBody(http.Request.Body, encoding);
        return rest(http);
    }));

    /// <summary>Null unless the body is JSON as it arrives. ASP.NET Core rejects an unknown charset itself.</summary>
    private static Encoding? EncodingOf(HttpRequest request) =>
        request.HasJsonContentType() && request.Headers.ContentEncoding.Count == 0
        && MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
            ? type.Charset.HasValue ? type.Encoding : Encoding.UTF8
            : null;

    private sealed class CheckedBody : Stream
    {
        private readonly Stream _body;
        private readonly Encoding _encoding;
        private readonly Decoder _decoder;
        private long _offset;

        public CheckedBody(Stream body, Encoding encoding)
        {
            (_body, _encoding, _decoder) = (body, encoding, encoding.GetDecoder());
            _decoder.Fallback = DecoderFallback.ExceptionFallback;
        }

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override int Read(byte[] buffer, int offset, int count) =>
            Check(buffer.AsSpan(offset, count), _body.Read(buffer, offset, count));

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var read = await _body.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            return Check(buffer.Span, read);
        }

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        private int Check(ReadOnlySpan<byte> buffer, int read)
        {
            Span<char> letters = stackalloc char[1024];
            var rest = buffer[..read];
            try
            {
                do
                {
                    _decoder.Convert(rest, letters, flush: read == 0 && !buffer.IsEmpty, out var used, out _, out _);
                    rest = rest[used..];
                    _offset += used;
                }
                while (!rest.IsEmpty);
                return read;
            }
            catch (DecoderFallbackException invalid)
            {
                // Endpoints and controllers blame the caller only for this type of exception.
                var (name, place) = (_encoding.WebName.ToUpperInvariant(), _offset + invalid.Index);
                throw new JsonException($"The body is not valid {name} at byte {place}. Send it in UTF-8.", invalid);
            }
        }
    }
}
