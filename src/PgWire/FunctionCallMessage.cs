using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>
/// Answers a FunctionCall message, by which drivers use large objects. It runs as a prepared statement that selects the function.
/// </summary>
internal sealed class FunctionCallMessage(ISqlSession session, FrameWriter writer, FrameOutput output) : FrameOutput(writer)
{
    /// <summary>Of the statement and of the portal. No client can send a name with a zero byte.</summary>
    private const string Name = "\0call";

    private (SqlType Type, short Format, Datum Value) result;

    /// <summary>Runs the function. The caller ends the implicit transaction, and then calls <see cref="Answer"/>.</summary>
    public async ValueTask RunAsync(ReadOnlyMemory<byte> body)
    {
        uint oid = (uint)new MessageParser(body.Span).Int32();
        FunctionDef function = LargeObjectFunctions.Find(oid) ?? throw new DbException(
            SqlStates.FeatureNotSupported, "function call messages are supported only for large objects", hint: "use SELECT");
        string sql = $"SELECT pg_catalog.{function.Name}({string.Join(", ", function.Parameters.Select((_, i) => $"${i + 1}"))})";
        try
        {
            IPreparedStatement statement =
                await session.ParseAsync(Name, sql, [.. function.Parameters.Select(type => type.Oid)], default).ConfigureAwait(false);
            (Datum[] arguments, short format) = BindMessage.ReadCall(body.Span[sizeof(int)..], statement, session.Types);
            result = (function.Result, format, Datum.Null);
            IPortal portal = await session.BindAsync(Name, Name, arguments, [], default).ConfigureAwait(false);
            await session.ExecuteAsync(portal, 0, this, default).ConfigureAwait(false);
        }
        finally
        {
            session.ClosePortal(Name);
            session.CloseStatement(Name);
        }
    }

    public void Answer()
    {
        Writer.Begin((byte)'V');
        if (result.Value.IsNull)
        {
            Writer.Int32(-1);
        }
        else
        {
            int start = Writer.BeginValue();
            if (result.Format == 1)
            {
                TypeCodec.For(result.Type).WriteBinary(result.Value, Writer, session.Types);
            }
            else
            {
                Writer.Text(TypeCodec.For(result.Type).ToText(result.Value, session.Types));
            }

            Writer.EndValue(start);
        }

        Writer.End();
    }

    public override void Row(ReadOnlySpan<Datum> values) => result.Value = values[0];

    public override void CommandComplete(string tag)
    {
    }

    public override ValueTask<ReadOnlyMemory<byte>> ReadCopyDataAsync(CancellationToken cancel) => output.ReadCopyDataAsync(cancel);

    public override ValueTask FlushAsync(CancellationToken cancel) => output.FlushAsync(cancel);
}
