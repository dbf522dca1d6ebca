namespace Picodata.Sql.Functions;

/// <summary>The lists of operators.</summary>
internal static class BuiltInOperators
{
    internal static IReadOnlyList<FunctionDef> MakeBinary()
    {
        var builder = new FunctionBuilder();
        ComparisonOperators.Add(builder);
        NumberOperators.AddBinary(builder);
        DateTimeOperators.Add(builder);
        TimeTzFunctions.AddOperators(builder);
        ComparisonFunctions.AddOperators(builder);
        BitFunctions.AddOperators(builder);
        InetFunctions.AddOperators(builder);
        LsnFunctions.AddOperators(builder);
        MacAddressFunctions.AddOperators(builder);
        MoneyFunctions.AddOperators(builder);
        PointFunctions.AddOperators(builder);
        ShapeFunctions.AddOperators(builder);
        TextOperators.Add(builder);
        VectorFunctions.AddOperators(builder);
        QueryFunctions.AddOperators(builder);
        DocumentFunctions.AddOperators(builder);
        ArrayOperators.Add(builder);
        PathFunctions.AddOperators(builder);
        RangeFunctions.AddOperators(builder);
        JsonOperators.Add(builder);
        ExtensionFunctions.AddOperators(builder);
        return builder.Functions;
    }

    internal static IReadOnlyList<FunctionDef> MakePrefix()
    {
        var builder = new FunctionBuilder();
        QueryFunctions.AddPrefix(builder);
        NumberOperators.AddPrefix(builder);
        BitFunctions.AddPrefix(builder);
        InetFunctions.AddPrefix(builder);
        MacAddressFunctions.AddPrefix(builder);
        ExtensionFunctions.AddPrefix(builder);
        return builder.Functions;
    }
}
