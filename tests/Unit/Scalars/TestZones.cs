using System.Runtime.CompilerServices;
using Picodata.Server;
using Picodata.Sql.Types;

namespace Picodata.Unit.Scalars;

/// <summary>Gives the engines of this test program the zones that a server has.</summary>
internal static class TestZones
{
    [ModuleInitializer]
    internal static void Install() => ZoneDatabase.Current = new ZoneDatabase(new SystemZoneFiles());
}
