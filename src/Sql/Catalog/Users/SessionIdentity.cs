using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The rights with which a stored function or expression runs.</summary>
/// <param name="Definer">The user whose rights count in place of the session's, such as the owner of a SECURITY DEFINER function.</param>
/// <param name="RestrictedObject">The object whose expression runs as admin although another user may have written it.</param>
internal readonly record struct CodeRights(uint? Definer, string? RestrictedObject = null)
{
    public bool IsRestricted => RestrictedObject is not null;
}

/// <summary>
/// For whom a session acts: who has logged in, whom SET SESSION AUTHORIZATION has put in that place, and whose rights SET ROLE has taken.
/// The two are kept as settings, so that they end with their transaction as others do, and by id, so that a name that was given to somebody else means nothing.
/// Names and rights are those of the moment when they are asked for.
/// </summary>
internal sealed class SessionIdentity(uint login, SessionSettings settings, Func<UserCatalog> now)
{
    public const string Authorization = "session_authorization", Role = "role", NoRole = "none";

    private readonly SettingWatch ofIds = settings.Watch(Role, Authorization);
    private uint authorized;
    private uint acting;
    private UserCatalog? known;
    private UserEntry? actor;

    /// <summary>Who has logged in.</summary>
    public uint LoginId => login;

    /// <summary>The rights of the running code. The default value stands for those of the session.</summary>
    public CodeRights Code
    {
        get;
        set => (field, ofIds.IsCurrent) = (value, value.Definer == field.Definer && ofIds.IsCurrent);
    }

    /// <summary>The user for whom the system views are filtered.</summary>
    public uint ViewerId => Code.IsRestricted ? UserCatalog.Public : ActorId;

    /// <summary>Id of whose rights count, whether or not it was dropped.</summary>
    public uint ActorId
    {
        get
        {
            ReadSettings();
            return acting;
        }
    }

    /// <summary>Whose rights count; 42704 when it was dropped.</summary>
    public UserEntry Actor
    {
        get
        {
            ReadSettings();
            UserCatalog users = now();
            if (!ReferenceEquals(users, known))
            {
                (known, actor) = (users, users.Find(acting));
            }

            return actor ?? throw Gone();
        }
    }

    /// <summary>The user of <c>session_user</c>; 42704 when it was dropped.</summary>
    public UserEntry Authorized
    {
        get
        {
            ReadSettings();
            return now().Find(authorized) ?? throw Gone();
        }
    }

    /// <summary>True for settings that are kept here.</summary>
    public static bool Keeps(string setting) =>
        setting.Equals(Role, StringComparison.OrdinalIgnoreCase) || setting.Equals(Authorization, StringComparison.OrdinalIgnoreCase);

    /// <summary>What is kept for a name that SET gives; 22023 when there is no such role, 42501 when it may not be taken.</summary>
    public string Take(string setting, string name)
    {
        UserCatalog users = now();
        bool isRole = setting.Equals(Role, StringComparison.OrdinalIgnoreCase);
        if (isRole && name == NoRole)
        {
            return NoRole;
        }

        UserEntry wanted = users.Find(name) ?? throw new DbException(SqlStates.InvalidParameterValue, $"role \"{name}\" does not exist");
        ReadSettings();
        if (isRole && authorized != UserCatalog.Admin && !users.IsMember(authorized, wanted.Id))
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"permission denied to set role \"{name}\"");
        }

        if (!isRole && login != UserCatalog.Admin && wanted.Id != login)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, "permission denied to set session authorization");
        }

        return wanted.Id.ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>As SHOW prints a setting that depends on the identity; null for others.</summary>
    public string? Show(string setting)
    {
        ReadSettings();
        return setting switch
        {
            Role => settings.Get(Role) == NoRole ? NoRole : now().Find(Id(Role)!.Value)?.Name ?? NoRole,
            Authorization => now().Find(authorized)?.Name ?? "",
            "is_superuser" => acting == UserCatalog.Admin ? "on" : "off",
            _ => null,
        };
    }

    private void ReadSettings()
    {
        if (ofIds.IsCurrent)
        {
            return;
        }

        ofIds.IsCurrent = true;
        authorized = Id(Authorization) ?? login;
        uint role = Code.Definer ?? Id(Role) ?? authorized;
        if (role != acting)
        {
            (acting, known) = (role, null);
        }
    }

    private uint? Id(string setting) => uint.TryParse(settings.Get(setting), CultureInfo.InvariantCulture, out uint id) ? id : null;

    public static DbException Gone() => new(
        SqlStates.UndefinedObject, "the session's current role was dropped",
        hint: "RESET ROLE or RESET SESSION AUTHORIZATION returns to the user who logged in");
}
