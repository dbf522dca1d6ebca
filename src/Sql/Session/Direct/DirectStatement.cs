using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>A statement that may run at another replicaset than the home, as a <see cref="KeyFinder"/> has planned it.</summary>
public sealed class DirectStatement : IPreparedStatement
{
    internal DirectStatement(CachedPlan plan, Datum[]? parameters) => (Plan, Parameters) = (plan, parameters);

    /// <inheritdoc/>
    public string Name => "";

    /// <inheritdoc/>
    public IReadOnlyList<SqlType> ParameterTypes => Plan.ParameterTypes;

    /// <inheritdoc/>
    public IReadOnlyList<ResultColumn>? Columns => Plan.Columns;

    /// <summary>Null until it is bound. A statement of the simple protocol is bound to its literals.</summary>
    public Datum[]? Parameters { get; set; }

    /// <summary>The value that was drawn for its key. Set it before asking for the bucket.</summary>
    public DrawnValue? Drawn { get; set; }

    /// <inheritdoc cref="KeyedPlan.Tables"/>
    public SpreadTable[] Tables => Plan.Keyed!.Tables;

    /// <summary>True when it uses a spread table without a key.</summary>
    public bool IsUnkeyed => Plan.Keyed!.Unkeyed.Length > 0;

    /// <summary>True when it reads without a key, and is expected to give so many rows that their answer may need more room.</summary>
    public bool MayBeLarge => Plan.Keyed!.UnkeyedRows > 100 && Columns is not null;

    /// <inheritdoc cref="KeyedPlan.UsesHomeTables"/>
    public bool UsesHomeTables => Plan.Keyed!.UsesHomeTables;

    /// <summary>False when it neither reads a table nor calls a stored function.</summary>
    public bool MayUseRows => Spaces.Length > 0 || Plan.CallsRoutines;

    /// <inheritdoc cref="KeyedPlan.Spaces"/>
    public uint[] Spaces => Plan.Keyed!.Spaces;

    /// <summary>It may write or lock rows, also through its functions.</summary>
    public bool MayWrite => Plan.Keyed!.Writes || Plan.CallsWriters;

    /// <inheritdoc cref="KeyedPlan.Draws"/>
    public bool Draws => Plan.Keyed!.Draws;

    /// <summary>True for the plan of a COPY FROM. Its parameters are NULL, because it runs for many rows.</summary>
    public bool ReadsClient { get; internal set; }

    /// <summary>True when a sequence gives a part of its one key.</summary>
    public bool DrawsKey => Plan.Keyed!.SequenceOid != 0 && !ReadsClient;

    /// <inheritdoc cref="CachedPlan.IsOfMoment"/>
    public bool IsOfMoment => Plan.IsOfMoment;

    /// <summary>The record of its plan's failed runs.</summary>
    public DirectBackoff Backoff => Plan.Backoff;

    internal CachedPlan Plan { get; }
}
