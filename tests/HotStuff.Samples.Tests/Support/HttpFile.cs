using System.Text;

namespace HotStuff.Samples.Tests.Support;

/// <summary>Parses the requests of an .http file, as editors do.</summary>
internal static class HttpFile
{
    /// <summary>The requests of a file, in order.</summary>
    /// <param name="text">The file's content.</param>
    /// <param name="host">The text that stands for the server's address in the requests.</param>
    /// <param name="address">The server's address.</param>
    public static IEnumerable<HttpRequestMessage> Requests(string text, string host, string address)
    {
        foreach (var part in text.Split("###").Skip(1))
        {
            // The title is on the separator's line, and an empty line precedes the body.
            var lines = part.Split('\n').Skip(1).ToArray();
            var request = lines[0].Split(' ');
            var body = string.Join('\n', lines.SkipWhile(line => line.Length > 0)).Trim();
            yield return new HttpRequestMessage(new HttpMethod(request[0]), request[1].Replace(host, address, StringComparison.Ordinal))
            {
                Content = body.Length > 0 ? new StringContent(body, Encoding.UTF8, "application/json") : null,
            };
        }
    }
}
