using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The constructors of shapes, their measures, and the tests of containment and overlap for boxes and circles.</summary>
internal static class ShapeFunctions
{
    private const double Tolerance = PointFunctions.Tolerance;

    private static readonly SqlType Point = SqlType.Point, Box = SqlType.Box, Circle = SqlType.Circle, Float = SqlType.Float8;

    public static void Add(FunctionBuilder builder)
    {
        builder.Binary("box", Point, Point, Box, (a, b) => ShapeValue.Of(Box, [.. Of(a), .. Of(b)]));
        builder.Binary("lseg", Point, Point, SqlType.Lseg, (a, b) => ShapeValue.Of(SqlType.Lseg, [.. Of(a), .. Of(b)]));
        builder.Binary("circle", Point, Float, Circle, (center, radius) => radius.AsDouble < 0
            ? throw new DbException(SqlStates.InvalidParameterValue, "the radius of a circle cannot be negative")
            : ShapeValue.Of(Circle, [.. Of(center), radius.AsDouble]));
        builder.Unary("center", Box, Point, box => PointValue.Of((Of(box)[0] + Of(box)[2]) / 2, (Of(box)[1] + Of(box)[3]) / 2));
        builder.Unary("center", Circle, Point, circle => PointValue.Of(Of(circle)[0], Of(circle)[1]));
        Measure("width", Box, box => box[0] - box[2]);
        Measure("height", Box, box => box[1] - box[3]);
        Measure("area", Box, box => (box[0] - box[2]) * (box[1] - box[3]));
        Measure("area", Circle, circle => circle[2] * circle[2] * Math.PI);
        Measure("radius", Circle, circle => circle[2]);
        Measure("diameter", Circle, circle => circle[2] * 2);
        builder.Unary("npoints", SqlType.Path, SqlType.Int4, path => Datum.Int(Of(path).Length / 2));
        builder.Unary("npoints", SqlType.Polygon, SqlType.Int4, polygon => Datum.Int(Of(polygon).Length / 2));
        builder.Unary("isopen", SqlType.Path, SqlType.Bool, path => Datum.Bool(path.As<ShapeValue>().IsOpen));
        builder.Unary("isclosed", SqlType.Path, SqlType.Bool, path => Datum.Bool(!path.As<ShapeValue>().IsOpen));

        void Measure(string name, SqlType type, Func<double[], double> body) =>
            builder.Unary(name, type, Float, shape => Datum.Double(body(Of(shape))));
    }

    public static void AddOperators(FunctionBuilder builder)
    {
        Contains(Box, Point, (box, p) => p[0] <= box[0] && p[0] >= box[2] && p[1] <= box[1] && p[1] >= box[3]);
        Contains(Box, Box, (a, b) => AtMost(b[0], a[0]) && AtMost(b[1], a[1]) && AtMost(a[2], b[2]) && AtMost(a[3], b[3]));
        Contains(Circle, Point, (circle, p) => Distance(circle, p) <= circle[2]);
        Contains(Circle, Circle, (a, b) => AtMost(Distance(a, b), a[2] - b[2]));
        Test("&&", Box, Box, (a, b) => AtMost(a[2], b[0]) && AtMost(b[2], a[0]) && AtMost(a[3], b[1]) && AtMost(b[3], a[1]));
        Test("&&", Circle, Circle, (a, b) => AtMost(Distance(a, b), a[2] + b[2]));
        Test("~=", Box, Box, AreSame);
        Test("~=", Circle, Circle, AreSame);

        void Contains(SqlType outer, SqlType inner, Func<double[], double[], bool> test)
        {
            Test("@>", outer, inner, test);
            Test("<@", inner, outer, (a, b) => test(b, a));
        }

        void Test(string name, SqlType left, SqlType right, Func<double[], double[], bool> test) =>
            builder.Binary(name, left, right, SqlType.Bool, (a, b) => Datum.Bool(test(Of(a), Of(b))));
    }

    private static double[] Of(Datum value) =>
        value.As<CustomValue>() is PointValue point ? [point.X, point.Y] : value.As<ShapeValue>().Numbers;

    private static bool AtMost(double left, double right) => left <= right + Tolerance;

    private static bool AreSame(double[] a, double[] b) =>
        a.Zip(b).All(pair => pair.First.Equals(pair.Second) || Math.Abs(pair.First - pair.Second) <= Tolerance);

    private static double Distance(double[] a, double[] b) => double.Hypot(a[0] - b[0], a[1] - b[1]);
}
