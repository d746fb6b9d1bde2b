namespace HotStuff.Released.Tests;

/// <summary>What browsers, scripts and probes ask a node for.</summary>
[Collection(nameof(SingleNodeTests))]
[Trait("Run", "long"), Trait("Stage", "manual")]
public sealed class HttpTests(SingleNode node)
{
    private static readonly string[] Events = ["node", "blocks", "frame"];

    [Fact]
    public async Task Every_route_answers_with_the_keys_it_had()
    {
        // The list names the routes to ask.
        var offered = new List<string>();
        foreach (var route in ReleasedList.Read("routes.txt").Select(line => string.Join(' ', line.Split(' ').Take(2))).Distinct())
        {
            // One of them deletes it.
            await node.PutAsync();
            offered.AddRange(await AnswerAsync(route));
        }

        ReleasedList.Holds("routes.txt", offered);
    }

    [Fact]
    public async Task The_live_feed_has_the_events_and_keys_it_had()
    {
        using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var reader = new StreamReader(await node.Client.GetStreamAsync("/api/v1/feed", bound.Token));
        var (offered, seen, name) = (new List<string>(), new HashSet<string>(), "");
        var isRecorded = false;
        while (!Events.All(seen.Contains) && await reader.ReadLineAsync(bound.Token) is { } line)
        {
            if (line.StartsWith("event: ", StringComparison.Ordinal))
                name = line["event: ".Length..];
            if (!line.StartsWith("data: ", StringComparison.Ordinal))
                continue;
            if (name == "frame" && !isRecorded)
            {
                // From the first frame on they are about what happens.
                isRecorded = true;
                await node.PutAsync();
            }

            var keys = JsonKeys.Of(line["data: ".Length..]).Select(key => $"{name} {key}").ToArray();
            offered.AddRange(keys);
            if (name != "frame" || keys.Contains("frame occurrences[].kind", StringComparer.Ordinal))
                seen.Add(name);
        }

        ReleasedList.Holds("feed.txt", offered);
    }

    private async Task<IEnumerable<string>> AnswerAsync(string route)
    {
        var (method, path) = route.Split(' ') is [var verb, var target] ? (verb, target) : throw new FormatException(route);
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        if (method is "PUT" or "POST")
            request.Content = new ByteArrayContent("value"u8.ToArray());
        using var answer = await node.Client.SendAsync(request);
        var type = answer.Content.Headers.ContentType?.MediaType;
        var keys = type?.EndsWith("json", StringComparison.Ordinal) == true && path != "/openapi.json"
            ? JsonKeys.Of(await answer.Content.ReadAsStringAsync())
            : [];
        return keys.Select(key => $"{route} {key}").Prepend($"{route} {(int)answer.StatusCode} {type}".TrimEnd());
    }
}
