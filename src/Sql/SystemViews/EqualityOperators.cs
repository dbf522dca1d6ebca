using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>PostgreSQL's oids of the operators <c>=</c> that its B-trees use.</summary>
internal static class EqualityOperators
{
    private const uint Text = 25, Inet = 869, AnyArray = 2277, Record = 2249, AnyEnum = 3500, AnyRange = 3831, AnyMultirange = 4537;

    /// <summary>Oids of the operator, and of its left and right type.</summary>
    private const string Listed = """
        15 23 20,91 16 16,92 18 18,93 19 19,94 21 21,96 23 23,98 25 25,254 19 25,260 25 19,410 20 20,416 20 23,532 21 23,533 23 21,607 26 26,620 700 700,670 701 701,
        1054 1042 1042,1070 2277 2277,1093 1082 1082,1108 1083 1083,1120 700 701,1130 701 700,1201 869 869,1320 1184 1184,1330 1186 1186,1550 1266 1266,1752 1700 1700,
        1784 1560 1560,1804 1562 1562,1862 21 20,1868 20 21,1955 17 17,2060 1114 1114,2347 1082 1114,2360 1082 1184,2373 1114 1082,2386 1184 1082,2536 1114 1184,
        2542 1184 1114,2860 4537 4537,2972 2950 2950,2988 2249 2249,3240 3802 3802,3516 3500 3500,3629 3614 3614,3676 3615 3615,3882 3831 3831
        """;

    /// <summary>By the oids of the left and the right type.</summary>
    public static IReadOnlyDictionary<(uint Left, uint Right), uint> All { get; } = Listed.Split(',', StringSplitOptions.TrimEntries)
        .Select(entry => Array.ConvertAll(entry.Split(' '), uint.Parse)).ToDictionary(entry => (entry[1], entry[2]), entry => entry[0]);

    /// <summary>What a foreign key compares a column by. Without an operator for both types, the child's values are cast to the parent's.</summary>
    public static (uint Across, uint OfParent, uint OfChild) OfKey(SqlType parent, SqlType child)
    {
        (uint left, uint right) = (Operand(parent), Operand(child));
        uint ofParent = All.GetValueOrDefault((left, left));
        return All.TryGetValue((left, right), out uint across) ? (across, ofParent, All[(right, right)]) : (ofParent, ofParent, ofParent);
    }

    private static uint Operand(SqlType type) => type switch
    {
        { IsArray: true } => AnyArray,
        { Kind: DatumKind.Record } => Record,
        { Category: 'E' } => AnyEnum,
        { Category: 'R' } => type.Name.EndsWith("multirange", StringComparison.Ordinal) ? AnyMultirange : AnyRange,
        { Name: "varchar" } => Text,
        { Name: "cidr" } => Inet,
        { IsObjectReference: true } => SqlType.Oid_.Oid,
        _ => type.Oid,
    };
}
