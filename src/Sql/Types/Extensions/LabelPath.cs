using System.Buffers;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>An <c>ltree</c>: the labels on the way from a tree's root to a node. Paths are ordered label by label.</summary>
internal sealed class LabelPath : CustomValue
{
    public const int MostLabels = 65_535;

    private LabelPath(string[] labels) => Labels = labels;

    public string[] Labels { get; }

    public override SqlType Type => SqlType.Ltree;

    public override long Size => 56 + Labels.Sum(label => 32L + (2 * label.Length));

    /// <summary>54000 for too many labels.</summary>
    public static Datum Of(string[] labels) => labels.Length <= MostLabels ? Datum.Custom(new LabelPath(labels)) : throw TooLong("ltree");

    public static Datum Parse(string text)
    {
        var reader = new LabelReader(text, "ltree");
        var labels = new List<string>();
        while (text.Length > 0 && labels.Count <= MostLabels && (labels.Count == 0 || reader.Accept('.')))
        {
            labels.Add(reader.ReadLabel());
        }

        Datum path = Of([.. labels]);
        reader.ExpectEnd();
        return path;
    }

    public static DbException TooLong(string type) =>
        new(SqlStates.ProgramLimitExceeded, $"number of {type} labels exceeds the maximum allowed ({MostLabels})");

    /// <summary>A path is its own ancestor.</summary>
    public bool IsAncestorOf(LabelPath other) => other.Labels.AsSpan().StartsWith(Labels);

    public override int CompareTo(CustomValue other)
    {
        string[] right = ((LabelPath)other).Labels;
        int common = Labels.AsSpan().CommonPrefixLength(right);
        return common < Math.Min(Labels.Length, right.Length)
            ? DatumComparer.CompareText(Labels[common], right[common])
            : Labels.Length.CompareTo(right.Length);
    }

    public override int Hash() => Labels.Aggregate(0, HashCode.Combine);

    public override string ToString() => string.Join('.', Labels);
}

/// <summary>
/// The forms of <c>ltree</c>, <c>lquery</c> and <c>ltxtquery</c>. Binary: the byte 1 and the text. Stored: the text, whose bytes sort as
/// paths do, because the dot is lower than any character of a label.
/// </summary>
internal sealed class LabelCodec(SqlType type, Func<string, Datum> parse) : CustomCodec(type)
{
    private const byte Version = 1;

    internal override bool IsOrdered => Type == SqlType.Ltree;

    internal override bool IsIndexable => IsOrdered;

    public override Datum ParseText(string text, TypeContext context) => parse(text);

    public override string ToText(in Datum value, TypeContext context) => value.As<CustomValue>().ToString()!;

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context) =>
        bytes is [Version, .. var text] ? parse(context.Encoding.Decode(text)) : throw BadBinary("the version must be 1");

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context) =>
        output.Write([Version, .. context.Encoding.Encode(ToText(value, context))]);

    internal override void WriteStored(in Datum value, IBufferWriter<byte> output) => WriteUtf8(ToText(value, TypeContext.Default), output);

    internal override Datum ReadStored(ReadOnlySpan<byte> bytes) => parse(Encoding.UTF8.GetString(bytes));
}
