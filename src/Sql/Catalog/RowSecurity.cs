using Picodata.Sql.Parsing;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>A policy of a table, as CREATE POLICY has made it.</summary>
/// <param name="IsPermissive">One permissive policy has to let a row pass, and all restrictive ones.</param>
/// <param name="Roles">Ids of those whom it is about; empty for everybody.</param>
/// <param name="Using">Which rows are there, as SQL text over the table's columns; null for all.</param>
/// <param name="Check">Which rows may be written; null: as <paramref name="Using"/>.</param>
/// <param name="TableName">By which the texts name the table, whatever it is called now.</param>
public sealed record PolicyDef(string Name, PolicyCommand Command, bool IsPermissive, IReadOnlyList<uint> Roles, string? Using, string? Check, string TableName);

/// <summary>Row-level security of a table. Kept in its extras as <c>rls</c>: [enabled, forced, [[name, command, permissive, [role], using, check, table]]].</summary>
/// <param name="IsForced">It counts for the owner too.</param>
public sealed record RowSecurity(bool IsEnabled, bool IsForced, IReadOnlyList<PolicyDef> Policies)
{
    public static readonly RowSecurity None = new(false, false, []);

    /// <summary>Nothing has to be kept.</summary>
    internal bool IsNone => !IsEnabled && !IsForced && Policies.Count == 0;

    internal bool IsSameAs(RowSecurity other) =>
        (IsEnabled, IsForced, Policies.Count) == (other.IsEnabled, other.IsForced, other.Policies.Count)
        && Policies.Zip(other.Policies).All(pair =>
            pair.First.Roles.SequenceEqual(pair.Second.Roles) && pair.First with { Roles = pair.Second.Roles } == pair.Second);

    internal void Write(MsgPackWriter row)
    {
        row.WriteArrayHead(3);
        row.WriteBoolean(IsEnabled);
        row.WriteBoolean(IsForced);
        row.WriteArrayHead(Policies.Count);
        foreach (PolicyDef policy in Policies)
        {
            row.WriteArrayHead(7);
            row.WriteString(policy.Name);
            row.WriteInt64((long)policy.Command);
            row.WriteBoolean(policy.IsPermissive);
            row.WriteArrayHead(policy.Roles.Count);
            foreach (uint role in policy.Roles)
            {
                row.WriteInt64(role);
            }

            TableExtras.WriteNullable(row, policy.Using);
            TableExtras.WriteNullable(row, policy.Check);
            row.WriteString(policy.TableName);
        }
    }

    internal static RowSecurity Read(ref MsgPackReader row)
    {
        row.ReadArrayHead();
        (bool isEnabled, bool isForced) = (row.ReadBoolean(), row.ReadBoolean());
        var policies = new PolicyDef[row.ReadArrayHead()];
        for (int i = 0; i < policies.Length; i++)
        {
            row.ReadArrayHead();
            (string name, var command, bool isPermissive) = (row.ReadString(), (PolicyCommand)row.ReadInt64(), row.ReadBoolean());
            uint[] roles = new uint[row.ReadArrayHead()];
            for (int role = 0; role < roles.Length; role++)
            {
                roles[role] = row.ReadUInt32();
            }

            policies[i] = new PolicyDef(name, command, isPermissive, roles, TableExtras.ReadNullable(ref row), TableExtras.ReadNullable(ref row), row.ReadString());
        }

        return new RowSecurity(isEnabled, isForced, policies);
    }
}
