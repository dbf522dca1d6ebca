using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;

namespace Picodata.Sql;

/// <summary>
/// Large objects as one session uses them: its descriptors, and its rights. Only admin has rights on <see cref="LargeObjectTables"/>,
/// so each operation checks the caller and then runs the tables' fixed statements as admin.
/// </summary>
internal sealed class LargeObjectSession(IRoutineSession session, SessionTransaction transaction, SessionIdentity identity) : ILargeObjects
{
    private const int MostDescriptors = 65_536;

    private readonly List<LargeObjectDescriptor?> descriptors = [];
    private long stampOfDescriptors;

    private enum Right { Read, Write, Own }

    private LargeObjectTables Tables => field ??= new LargeObjectTables(session);

    private List<LargeObjectDescriptor?> Descriptors
    {
        get
        {
            descriptors.RemoveRange(0, stampOfDescriptors == transaction.FirstStamp ? 0 : descriptors.Count);
            stampOfDescriptors = transaction.FirstStamp;
            return descriptors;
        }
    }

    public uint Create(uint oid)
    {
        uint owner = identity.ActorId;
        using IDisposable call = Enter(writes: true);
        if (!Tables.Exist)
        {
            MemberVersions.Require(transaction.Ensure(), ClusterFeature.LargeObjects);
            Tables.Create();
        }

        while (true)
        {
            uint wanted = oid == 0 ? Tables.NextOid() : oid;
            if (Tables.TryAdd(wanted, owner))
            {
                return wanted;
            }

            if (oid != 0)
            {
                throw new DbException(SqlStates.UniqueViolation, $"large object {oid} already exists");
            }
        }
    }

    public void Unlink(uint oid)
    {
        using IDisposable call = Enter(oid, Right.Own, out _);
        Tables.Delete(oid);
    }

    public byte[] Read(uint oid, long offset, long length)
    {
        using IDisposable call = Enter(oid, Right.Read, out _);
        return Tables.Read(oid, offset, length);
    }

    public void Write(uint oid, long offset, ReadOnlyMemory<byte> data)
    {
        if (offset + data.Length > LargeObjectFunctions.MostBytes)
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"invalid large object write request size: {data.Length}");
        }

        using IDisposable call = Enter(oid, Right.Write, out _);
        Tables.Write(oid, offset, data.Span);
    }

    public long Size(uint oid)
    {
        using IDisposable call = Enter(oid, Right.Read, out _);
        return Tables.Size(oid);
    }

    public void Truncate(uint oid, long length)
    {
        using IDisposable call = Enter(oid, Right.Write, out _);
        Tables.Truncate(oid, length);
    }

    public int Open(uint oid, bool writes)
    {
        using IDisposable call = Enter(oid, writes ? Right.Write : Right.Read, out _, locks: false);
        int free = Descriptors.IndexOf(null);
        if (free < 0)
        {
            free = descriptors.Count < MostDescriptors ? descriptors.Count
                : throw new DbException(
                    SqlStates.ProgramLimitExceeded, $"a transaction can have at most {MostDescriptors} large objects open");
            descriptors.Add(null);
        }

        descriptors[free] = new LargeObjectDescriptor(free, oid, writes);
        return free;
    }

    public LargeObjectDescriptor Find(int descriptor) => Descriptors.ElementAtOrDefault(descriptor) ?? throw new DbException(
        SqlStates.UndefinedObject, $"invalid large-object descriptor: {descriptor}", hint: "a descriptor ends with its transaction");

    public void Close(int descriptor)
    {
        Find(descriptor);
        descriptors[descriptor] = null;
    }

    /// <summary>Runs ALTER LARGE OBJECT, GRANT or REVOKE.</summary>
    public void Change(LargeObjectStatement statement)
    {
        (UserCatalog users, uint actor) = (transaction.Users, identity.ActorId);
        uint[] roles = [.. statement.Roles.Select(name => name != "public"
            ? users.Get(RoleWords.NameOf(name, identity.Actor.Name, identity.Authorized.Name), statement.Position).Id
            : statement.Change != LargeObjectChange.Owner ? UserCatalog.Public
            : throw new DbException(SqlStates.UndefinedObject, "role \"public\" does not exist", position: statement.Position))];
        if (statement.Change == LargeObjectChange.Owner && actor != UserCatalog.Admin && !users.IsMember(actor, roles[0]))
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"must be member of role \"{statement.Roles[0]}\"");
        }

        foreach (uint oid in statement.Oids)
        {
            using IDisposable call = Enter(oid, Right.Own, out LargeObjectEntry entry);
            Tables.Change(statement.Change == LargeObjectChange.Owner ? entry with { Owner = roles[0] } : entry with
            {
                Readers = statement.Reads ? Changed(entry.Readers) : entry.Readers,
                Writers = statement.Writes ? Changed(entry.Writers) : entry.Writers,
            });
        }

        transaction.MarkDdl([EventOf(statement, identity.Actor.Name)], isShared: false);

        uint[] Changed(IReadOnlyList<uint> held) =>
            [.. statement.Change == LargeObjectChange.Grant ? held.Union(roles) : held.Except(roles)];
    }

    private static AuditEvent EventOf(LargeObjectStatement statement, string initiator)
    {
        (string objects, string roles) = ($"large object {string.Join(", ", statement.Oids)}", string.Join(", ", statement.Roles));
        string privileges = statement is { Reads: true, Writes: true } ? "select, update" : statement.Reads ? "select" : "update";
        (string title, string message) = statement.Change switch
        {
            LargeObjectChange.Owner => ("change_owner", $"gave {objects} to `{roles}`"),
            LargeObjectChange.Grant => ("grant_privilege", $"granted {privileges} on {objects} to `{roles}`"),
            _ => ("revoke_privilege", $"revoked {privileges} on {objects} from `{roles}`"),
        };
        return new AuditEvent(title, AuditSeverity.High, initiator, message) { Fields = [("object", objects), ("user", roles)] };
    }

    private IDisposable Enter(bool writes)
    {
        if (writes && transaction.IsReadOnly)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, "cannot change a large object in a read-only transaction");
        }

        session.Admit(BuiltInRoutines.LargeObjects, asksRight: false);
        return session.Enter(BuiltInRoutines.LargeObjects);
    }

    /// <summary>42704 and 42501. A right other than reading locks the object against other writers.</summary>
    private IDisposable Enter(uint oid, Right right, out LargeObjectEntry entry, bool locks = true)
    {
        uint caller = identity.ActorId;
        IDisposable call = Enter(writes: right != Right.Read);
        try
        {
            entry = Tables.Find(oid, locks && right != Right.Read)
                ?? throw new DbException(SqlStates.UndefinedObject, $"large object {oid} does not exist");
            IReadOnlyList<uint> granted = right switch { Right.Read => entry.Readers, Right.Write => entry.Writers, _ => [] };
            return caller == UserCatalog.Admin
                || granted.Append(entry.Owner).Any(role => role == UserCatalog.Public || transaction.Users.HasRightsOf(caller, role))
                ? call
                : throw new DbException(
                    SqlStates.InsufficientPrivilege,
                    right == Right.Own ? $"must be owner of large object {oid}" : $"permission denied for large object {oid}");
        }
        catch
        {
            call.Dispose();
            throw;
        }
    }
}
