using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Functions;

/// <summary>
/// A <c>jsonb</c> value has a term for each scalar, which hashes it with the keys that lead to it. Arrays add nothing to that path.
/// Each key of the outermost object has a term too.
/// </summary>
internal sealed class JsonbTerms : SearchClass
{
    private const ulong Root = 1;

    public override void AddTerms(in Datum value, ITermSink terms)
    {
        JsonNode root = value.As<JsonbValue>().Parse();
        foreach (ulong hash in ScalarsOf(root))
        {
            terms.AddHash(hash);
        }

        foreach (ulong hash in KeysOf(root))
        {
            terms.AddHash(hash);
        }
    }

    public override bool Serves(string sign, SqlType operand) =>
        sign is "?" or "?|" or "?&" || (sign is "@>" or "=" && operand == SqlType.Jsonb);

    public override TermQuery? QueryOf(string sign, in Datum operand, TypeContext settings)
    {
        if (sign is "@>" or "=")
        {
            // Keys are common, so they are asked for only when nothing else narrows the search.
            JsonNode part = operand.As<JsonbValue>().Parse();
            return TermQuery.All(ScalarsOf(part).Select(HashTerms.Query)) ?? TermQuery.All(KeysOf(part).Select(HashTerms.Query));
        }

        Datum[] names = sign == "?" ? [operand] : operand.AsArray.Elements;
        IEnumerable<TermQuery?> tests = names.Where(name => !name.IsNull).Select(name => TermQuery.Any(
            [HashTerms.Query(Then(Root, name.AsText)), HashTerms.Query(Scalar(Root, JsonNode.OfString(name.AsText)))]));
        return sign == "?&" ? TermQuery.All(tests) : TermQuery.Any(tests);
    }

    private static IEnumerable<ulong> KeysOf(JsonNode root) =>
        root.Kind == JsonKind.Object ? root.Members.Select(member => Then(Root, member.Key)) : [];

    private static List<ulong> ScalarsOf(JsonNode root)
    {
        List<ulong> hashes = [];
        AddScalars(root, Root, hashes);
        return hashes;
    }

    private static void AddScalars(JsonNode node, ulong path, List<ulong> hashes)
    {
        StackGuard.Check();
        if (node.Kind == JsonKind.Object)
        {
            foreach ((string key, JsonNode member) in node.SortedMembers())
            {
                AddScalars(member, Then(path, key), hashes);
            }
        }
        else if (node.Kind == JsonKind.Array)
        {
            foreach (JsonNode item in node.Items)
            {
                AddScalars(item, path, hashes);
            }
        }
        else
        {
            hashes.Add(Scalar(path, node));
        }
    }

    private static ulong Scalar(ulong path, JsonNode scalar) => Then(path + 1 + (ulong)scalar.Kind, scalar.Kind switch
    {
        JsonKind.Number when !scalar.IsPlainInteger => scalar.Number.TrimScale().ToString(),
        JsonKind.Bool => scalar.Bool ? "t" : "f",
        _ => scalar.Text,
    });

    private static ulong Then(ulong path, string step) =>
        DatumComparer.Hash(Datum.Int((long)((path * 31) + DatumComparer.Hash(Datum.Text(step)))));
}
