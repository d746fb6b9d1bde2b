using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace HotStuff.Typed;

/// <summary>A response and its receipt. A web API can return it: the JSON of <paramref name="Receipt"/> is a receipt file.</summary>
/// <param name="Answer">The response. A third party must take it from the verified receipt, with <see cref="ProvenRequest"/>.</param>
/// <param name="Receipt">Shows a third party the request and the response.</param>
public sealed record WithReceipt<TAnswer>(TAnswer Answer, [property: JsonConverter(typeof(ReceiptConverter))] Receipt Receipt);

internal sealed class ReceiptConverter : JsonConverter<Receipt>
{
    public override Receipt Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        try
        {
            return Receipt.Read(JsonMarshal.GetRawUtf8Value(JsonElement.ParseValue(ref reader)).ToArray());
        }
        catch (HotStuffException problem)
        {
            throw new JsonException(problem.Message, problem);
        }
    }

    public override void Write(Utf8JsonWriter writer, Receipt value, JsonSerializerOptions options) =>
        ReceiptFile.Encode(value.Content).WriteTo(writer);
}
