using System.Globalization;
using HotStuff.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace HotStuff.Hosting;

/// <summary>Tells the callers of an observer's web API how recent each response is, whichever routes the program has.</summary>
internal sealed class RecencyHeaders : IStartupFilter
{
    private readonly AsyncLocal<Oldest?> _ofRequest = new();

    /// <summary>Only an observer's host pays for the middleware.</summary>
    public bool IsEnabled { get; set; }

    public void Note(OwnAnswer answer) => _ofRequest.Value?.Note(answer);

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.Use(rest => http => IsEnabled ? ServeAsync(http, rest) : rest(http));
        next(app);
    };

    private async Task ServeAsync(HttpContext http, RequestDelegate rest)
    {
        var oldest = _ofRequest.Value = new Oldest();
        http.Response.OnStarting(() =>
        {
            oldest.WriteTo(http.Response.Headers);
            return Task.CompletedTask;
        });
        await rest(http);
    }

    /// <summary>A route may read several times, also concurrently. Its response is as recent as the oldest read.</summary>
    private sealed class Oldest
    {
        private readonly Lock _lock = new();
        private OwnAnswer? _answer;

        public void Note(OwnAnswer answer)
        {
            lock (_lock)
            {
                var older = _answer?.Height <= answer.Height ? _answer : answer;
                _answer = older with { Result = default, IsFollowing = answer.IsFollowing && _answer?.IsFollowing != false };
            }
        }

        public void WriteTo(IHeaderDictionary headers)
        {
            lock (_lock)
            {
                if (_answer is null)
                    return;
                headers["HotStuff-Height"] = _answer.Height.Number.ToString(CultureInfo.InvariantCulture);
                headers["HotStuff-Time"] = _answer.Time?.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
                headers["HotStuff-Following"] = _answer.IsFollowing ? "true" : "false";
            }
        }
    }
}
