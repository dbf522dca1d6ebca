using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>What functions keep between statements for all sessions of the process.</summary>
public static class FunctionCaches
{
    /// <summary>Longer templates of <c>to_char</c> and its relatives are parsed for each use.</summary>
    internal const int LongestTemplate = 256;

    /// <summary>Frees it. Whatever is needed again is made again. Thread-safe.</summary>
    public static void Clear() => RegexPattern.ForgetAll();
}
