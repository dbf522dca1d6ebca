namespace Picodata.Sql.Functions;

/// <summary>The lists of built-in functions.</summary>
internal static class BuiltInFunctions
{
    internal static FunctionBuilder Make()
    {
        var builder = new FunctionBuilder();
        TextFunctions.Add(builder);
        TextSearchFunctions.Add(builder);
        QuotingFunctions.Add(builder);
        BinaryFunctions.Add(builder);
        UnicodeForms.Add(builder);
        ByteFunctions.Add(builder);
        BitFunctions.Add(builder);
        InetFunctions.Add(builder);
        LsnFunctions.Add(builder);
        TimeTzFunctions.Add(builder);
        ComparisonFunctions.Add(builder);
        MathFunctions.Add(builder);
        OperatorFunctions.Add(builder);
        DateTimeFunctions.Add(builder);
        DateTimeParts.Add(builder);
        FormattingFunctions.Add(builder);
        ArrayFunctions.Add(builder);
        JsonFunctions.Add(builder);
        JsonEdits.Add(builder);
        JsonOperators.AddByName(builder);
        PathFunctions.Add(builder);
        RangeFunctions.Add(builder);
        EnumFunctions.Add(builder);
        SessionFunctions.Add(builder);
        VectorFunctions.Add(builder);
        QueryFunctions.Add(builder);
        DocumentFunctions.Add(builder);
        TokenFunctions.Add(builder);
        SetFunctions.Add(builder);
        Aggregates.Add(builder);
        StatisticAggregates.Add(builder);
        OrderedSetAggregates.Add(builder);
        WindowFunctions.Add(builder);
        HashFunctions.Add(builder);
        RowIdentity.Add(builder);
        MacAddressFunctions.Add(builder);
        PointFunctions.Add(builder);
        ShapeFunctions.Add(builder);
        XmlFunctions.Add(builder);
        CollationFunctions.Add(builder);
        SnapshotFunctions.Add(builder);
        LargeObjectFunctions.Add(builder);
        ExtensionFunctions.Add(builder);
        return builder;
    }
}
