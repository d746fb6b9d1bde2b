using System.Text;
using System.Text.Json;

namespace HotStuff.PrivateValues.Tests;

[Trait("Run", "long")]
public sealed class MentionedIdsTests
{
    [Fact]
    public void An_id_is_found_in_Base64_whatever_surrounds_it()
    {
        var pack = Ids.NewPack(HostRuntime.Default, new Client.InMemoryClient(new ValueWorld.Rules()));
        for (var i = 0; i < 3 * 16 * 256; i++)
        {
            var (id, other) = (Ids.InPack(pack, i / 256 % 16), (byte)i);
            byte[] bytes = [.. Enumerable.Repeat(other, 1 + (i / (16 * 256))), .. Encoding.ASCII.GetBytes($"{id}"), other];

            Assert.Equal([id], MentionedIds.In(JsonSerializer.SerializeToUtf8Bytes(bytes)));
            Assert.Equal([id], MentionedIds.In(JsonSerializer.SerializeToUtf8Bytes(Convert.ToBase64String(bytes))));
        }
    }
}
