using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The extension <c>ltree</c>. Positions in a path count from 0.</summary>
internal static class LtreeFunctions
{
    private const int MostPathsOfLca = 8;

    private static readonly SqlType Path = SqlType.Ltree, Paths = SqlType.ArrayOf(SqlType.Ltree), Number = SqlType.Int8;

    public static void Add(FunctionBuilder builder)
    {
        builder.Unary("nlevel", Path, SqlType.Int4, path => Datum.Int(Labels(path).Length));
        builder.Unary("text2ltree", SqlType.Text, Path, text => LabelPath.Parse(text.AsText));
        builder.Unary("ltree2text", Path, SqlType.Text, path => Datum.Text(path.As<LabelPath>().ToString()));
        builder.Scalar("subltree", [Path, Number, Number], Path, (a, _) => Part(a[0], a[1].AsInt, a[2].AsInt));
        builder.Binary("subpath", Path, Number, Path, (path, offset) => Part(path, Start(path, offset.AsInt), LabelPath.MostLabels));
        builder.Scalar("subpath", [Path, Number, Number], Path, (a, _) => Subpath(a[0], Start(a[0], a[1].AsInt), a[2].AsInt));
        builder.Binary("index", Path, Path, SqlType.Int4, (path, part) => IndexOf(path, part, 0));
        builder.Scalar("index", [Path, Path, Number], SqlType.Int4, (a, _) => IndexOf(a[0], a[1], a[2].AsInt));
        builder.Unary("lca", Paths, Path, paths => CommonAncestor(ExtensionFunctions.Elements(paths)));
        for (int count = 2; count <= MostPathsOfLca; count++)
        {
            builder.Scalar("lca", [.. Enumerable.Repeat(Path, count)], Path, (a, _) => CommonAncestor([.. a]));
        }
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        builder.Binary("||", Path, Path, Path, Join);
        builder.Binary("||", Path, SqlType.Text, Path, (path, text) => Join(path, LabelPath.Parse(text.AsText)));
        builder.Binary("||", SqlType.Text, Path, Path, (text, path) => Join(LabelPath.Parse(text.AsText), path));
        AddTest(builder, "@>", "<@", Path, (path, other) => path.As<LabelPath>().IsAncestorOf(other.As<LabelPath>()));
        AddTest(builder, "<@", "@>", Path, (path, other) => other.As<LabelPath>().IsAncestorOf(path.As<LabelPath>()));
        AddTest(builder, "~", "~", SqlType.Lquery, Matches);
        AddTest(builder, "@", "@", SqlType.Ltxtquery, Matches);
        AddTest(builder, "?", "?", SqlType.ArrayOf(SqlType.Lquery), (path, patterns) =>
            ExtensionFunctions.Elements(patterns).Any(pattern => Matches(path, pattern)));
    }

    /// <summary>Adds a test of a path, the same test of any path in an array, and the operator for the first such path.</summary>
    /// <param name="mirrored">The sign that has the operands the other way round.</param>
    private static void AddTest(FunctionBuilder builder, string sign, string mirrored, SqlType operand, Func<Datum, Datum, bool> test)
    {
        builder.Binary(sign, Path, operand, SqlType.Bool, (path, other) => Datum.Bool(test(path, other)));
        builder.Binary(sign, Paths, operand, SqlType.Bool, (paths, other) => Datum.Bool(!First(paths, other).IsNull));
        builder.Binary(mirrored, operand, Paths, SqlType.Bool, (other, paths) => Datum.Bool(!First(paths, other).IsNull));
        if (operand != Path)
        {
            builder.Binary(mirrored, operand, Path, SqlType.Bool, (other, path) => Datum.Bool(test(path, other)));
        }

        if (!operand.IsArray)
        {
            builder.Binary("?" + sign, Paths, operand, Path, First);
        }

        Datum First(Datum paths, Datum other) => Array.Find(ExtensionFunctions.Elements(paths), path => test(path, other));
    }

    private static string[] Labels(Datum path) => path.As<LabelPath>().Labels;

    private static bool Matches(Datum path, Datum pattern) => pattern.As<PathPattern>().Matches(path.As<LabelPath>());

    private static Datum Join(Datum left, Datum right) => LabelPath.Of([.. Labels(left), .. Labels(right)]);

    /// <summary>A negative offset counts from the end.</summary>
    private static long Start(Datum path, long offset) => offset < 0 ? Labels(path).Length + offset : offset;

    /// <summary>A negative length leaves so many labels off the end.</summary>
    private static Datum Subpath(Datum path, long start, long length) =>
        Part(path, start, length < 0 ? Labels(path).Length + length : start + Math.Min(length, LabelPath.MostLabels));

    private static Datum Part(Datum path, long start, long end) => start < 0 || start >= Labels(path).Length || start > end
        ? throw new DbException(SqlStates.InvalidParameterValue, "invalid positions", $"The path has {Labels(path).Length} labels.")
        : LabelPath.Of(Labels(path)[(int)start..(int)Math.Min(end, Labels(path).Length)]);

    private static Datum IndexOf(Datum path, Datum part, long offset)
    {
        for (long at = Math.Max(Start(path, offset), 0); Labels(part).Length > 0 && at < Labels(path).Length; at++)
        {
            RunningStatement.ThrowIfCancelled();
            if (Labels(path).AsSpan((int)at).StartsWith(Labels(part)))
            {
                return Datum.Int(at);
            }
        }

        return Datum.Int(-1);
    }

    /// <summary>Here no path is its own ancestor.</summary>
    private static Datum CommonAncestor(Datum[] paths) => paths.Length == 0 || paths.Any(path => Labels(path).Length == 0)
        ? Datum.Null
        : LabelPath.Of(Labels(paths[0])[..paths.Min(path => Labels(path).AsSpan(..^1).CommonPrefixLength(Labels(paths[0])))]);
}
