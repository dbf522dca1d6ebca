using System.Buffers;
using System.Buffers.Binary;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>The pieces of the binary forms of tsvector and tsquery: big-endian numbers, and lexemes ended by a zero byte. Columns store these forms.</summary>
internal abstract class SearchCodec(SqlType type) : CustomCodec(type)
{
    public override string ToText(in Datum value, TypeContext context) => value.As<CustomValue>().ToString()!;

    protected static void WriteNumber(int number, int length, IBufferWriter<byte> output)
    {
        Span<byte> whole = stackalloc byte[4];
        BinaryPrimitives.WriteInt32BigEndian(whole, number);
        output.Write(whole[^length..]);
    }

    protected static void WriteLexeme(string text, IBufferWriter<byte> output, TypeContext context)
    {
        context.Encoding.Write(text, output);
        WriteNumber(0, 1, output);
    }

    protected int ReadNumber(ref ReadOnlySpan<byte> bytes, int length, int most)
    {
        long number = bytes.Length >= length ? 0 : throw BadBinary("it is cut off");
        foreach (byte next in bytes[..length])
        {
            number = (number << 8) | next;
        }

        bytes = bytes[length..];
        return number <= most ? (int)number : throw BadBinary($"{number} is out of range");
    }

    protected string ReadLexeme(ref ReadOnlySpan<byte> bytes, TypeContext context)
    {
        int end = bytes.IndexOf((byte)0);
        string text = end > 0 ? context.Encoding.Decode(bytes[..end]) : throw BadBinary("a lexeme is empty or cut off");
        bytes = bytes[(end + 1)..];
        return text;
    }
}

/// <summary>Text: <c>'cat':2A,5 dog</c>. Binary: int32 count; each lexeme, int16 count, and int16 positions with the weight in the two highest bits.</summary>
internal sealed class TsVectorCodec() : SearchCodec(SqlType.TsVector)
{
    private const int WeightShift = 14;

    public override Datum ParseText(string text, TypeContext context) => Datum.Custom(TsVector.Of(Scan(new LexemeScanner(text, Type))));

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context) => Datum.Custom(TsVector.Of(Read(bytes, context)));

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        Lexeme[] lexemes = value.As<TsVector>().Lexemes;
        WriteNumber(lexemes.Length, 4, output);
        foreach (Lexeme lexeme in lexemes)
        {
            WriteLexeme(lexeme.Text, output, context);
            WriteNumber(lexeme.Occurrences.Length, 2, output);
            Array.ForEach(lexeme.Occurrences, at => WriteNumber((at.Weight << WeightShift) | at.Position, 2, output));
        }
    }

    internal override Datum ReadStored(ReadOnlySpan<byte> bytes) => Datum.Custom(new TsVector(Read(bytes, TypeContext.Default)));

    private static IEnumerable<Lexeme> Scan(LexemeScanner scanner)
    {
        while (scanner.SkipSpaces())
        {
            string word = scanner.Word(":");
            yield return new Lexeme(word, []);
            for (char before = ':'; scanner.Accept(before); before = ',')
            {
                yield return new Lexeme(word, [ScanOccurrence(scanner)]);
            }
        }
    }

    private static Occurrence ScanOccurrence(LexemeScanner scanner)
    {
        int position = scanner.Number(Occurrence.Last);
        int weight = 0;
        while (weight == 0 && Occurrence.WeightOf(scanner.Next == '*' ? 'A' : scanner.Next) is >= 0 and int written)
        {
            weight = written;
            scanner.Skip();
        }

        return position == 0 ? throw scanner.Error("wrong position info")
            : scanner.Next is ',' or '\0' || LexemeScanner.IsSpace(scanner.Next) ? new Occurrence(position, weight)
            : throw scanner.Error();
    }

    private Lexeme[] Read(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        var lexemes = new Lexeme[ReadNumber(ref bytes, 4, Math.Min(bytes.Length, 1 << 20))];
        for (int i = 0; i < lexemes.Length; i++)
        {
            lexemes[i] = new Lexeme(ReadLexeme(ref bytes, context), new Occurrence[ReadNumber(ref bytes, 2, Lexeme.MostOccurrences)]);
            foreach (ref Occurrence at in lexemes[i].Occurrences.AsSpan())
            {
                int packed = ReadNumber(ref bytes, 2, ushort.MaxValue);
                at = (packed & Occurrence.Last) > 0 ? new Occurrence(packed & Occurrence.Last, packed >> WeightShift) : throw BadBinary("a position is 0");
            }
        }

        CheckLength(bytes, 0);
        return lexemes;
    }
}

/// <summary>
/// Binary: int32 count, then the nodes as <see cref="TsQuery.Nodes"/> gives them. A term is the bytes 1, weights and prefix mark, and its
/// lexeme. An operator is the bytes 2 and <see cref="QueryOperator"/>; a phrase adds its distance as int16.
/// </summary>
internal sealed class TsQueryCodec() : SearchCodec(SqlType.TsQuery)
{
    private const byte TermTag = 1, OperatorTag = 2;

    public override Datum ParseText(string text, TypeContext context) => Datum.Custom(new TsQuery(QueryReader.Read(text)));

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        int count = ReadNumber(ref bytes, 4, bytes.Length);
        QueryNode? root = count == 0 ? null : ReadNode(ref bytes, context);
        return bytes.IsEmpty && count == (root?.Count ?? 0) ? Datum.Custom(new TsQuery(root)) : throw BadBinary("the number of nodes is wrong");
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        TsQuery query = value.As<TsQuery>();
        WriteNumber(query.Root?.Count ?? 0, 4, output);
        foreach (QueryNode node in query.Nodes())
        {
            if (node is QueryTerm term)
            {
                output.Write([TermTag, (byte)term.Weights, Convert.ToByte(term.IsPrefix)]);
                WriteLexeme(term.Text, output, context);
            }
            else if (node is QueryOperation operation)
            {
                output.Write([OperatorTag, (byte)operation.Kind]);
                WriteNumber(operation.Distance, operation.Kind == QueryOperator.Phrase ? 2 : 0, output);
            }
        }
    }

    private QueryNode ReadNode(ref ReadOnlySpan<byte> bytes, TypeContext context)
    {
        StackGuard.Check();
        int tag = ReadNumber(ref bytes, 1, OperatorTag), second = ReadNumber(ref bytes, 1, 0b1111);
        if (tag == TermTag)
        {
            bool isPrefix = ReadNumber(ref bytes, 1, byte.MaxValue) > 0;
            return new QueryTerm(ReadLexeme(ref bytes, context), second, isPrefix);
        }

        QueryOperator kind = tag == OperatorTag && Enum.IsDefined((QueryOperator)second) ? (QueryOperator)second : throw BadBinary("a node is of no known kind");
        int distance = kind == QueryOperator.Phrase ? ReadNumber(ref bytes, 2, QueryOperation.MostDistance) : 0;
        QueryNode right = ReadNode(ref bytes, context);
        return new QueryOperation(kind, kind == QueryOperator.Not ? null : ReadNode(ref bytes, context), right, distance);
    }
}
