using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The functions and operators of point.</summary>
internal static class PointFunctions
{
    /// <summary>Coordinates that differ by at most this compare as equal, as in PostgreSQL.</summary>
    public const double Tolerance = 1e-6;

    private static readonly SqlType Point = SqlType.Point;

    public static void Add(FunctionBuilder builder) =>
        builder.Binary("point", SqlType.Float8, SqlType.Float8, Point, (x, y) => PointValue.Of(x.AsDouble, y.AsDouble));

    /// <summary>Points multiply and divide as complex numbers do.</summary>
    public static void AddOperators(FunctionBuilder builder)
    {
        Define("<->", SqlType.Float8, (a, b) => Datum.Double(double.Hypot(a.X - b.X, a.Y - b.Y)));
        Define("+", Point, (a, b) => Result(a.X + b.X, a.Y + b.Y, a, b));
        Define("-", Point, (a, b) => Result(a.X - b.X, a.Y - b.Y, a, b));
        Define("*", Point, (a, b) => Result((a.X * b.X) - (a.Y * b.Y), (a.X * b.Y) + (a.Y * b.X), a, b));
        Define("/", Point, Divide);
        Test("~=", AreSame);
        Test("<>", (a, b) => !AreSame(a, b));
        Test("<<", (a, b) => a.X + Tolerance < b.X);
        Test(">>", (a, b) => a.X > b.X + Tolerance);
        Test("<<|", (a, b) => a.Y + Tolerance < b.Y);
        Test("|>>", (a, b) => a.Y > b.Y + Tolerance);

        void Define(string name, SqlType result, Func<PointValue, PointValue, Datum> body) =>
            builder.Binary(name, Point, Point, result, (left, right) => body(left.As<PointValue>(), right.As<PointValue>()));

        void Test(string name, Func<PointValue, PointValue, bool> test) => Define(name, SqlType.Bool, (a, b) => Datum.Bool(test(a, b)));
    }

    /// <summary><c>p[0]</c> and <c>p[1]</c>; NULL for other subscripts.</summary>
    public static Datum Coordinate(Datum point, Datum index) =>
        point.IsNull || index.IsNull || index.AsInt is not (0 or 1) ? Datum.Null
        : Datum.Double(index.AsInt == 0 ? point.As<PointValue>().X : point.As<PointValue>().Y);

    private static bool AreNear(double left, double right) => left == right || Math.Abs(left - right) <= Tolerance;

    private static bool AreSame(PointValue a, PointValue b) => a.CompareTo(b) == 0 || (AreNear(a.X, b.X) && AreNear(a.Y, b.Y));

    private static Datum Divide(PointValue a, PointValue b) => (b.X * b.X) + (b.Y * b.Y) is not 0 and var square
        ? Result(((a.X * b.X) + (a.Y * b.Y)) / square, ((a.Y * b.X) - (a.X * b.Y)) / square, a, b)
        : throw new DbException(SqlStates.DivisionByZero, "division by zero");

    private static Datum Result(double x, double y, PointValue a, PointValue b) =>
        (double.IsFinite(x) && double.IsFinite(y)) || !Array.TrueForAll([a.X, a.Y, b.X, b.Y], double.IsFinite)
            ? PointValue.Of(x, y)
            : throw new DbException(SqlStates.NumericValueOutOfRange, "value out of range: overflow");
}
