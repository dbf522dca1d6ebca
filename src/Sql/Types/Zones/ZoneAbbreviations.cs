using System.Collections.Concurrent;

namespace Picodata.Sql.Types;

/// <summary>Abbreviations of zones. Where one has several meanings in the world (IST, CST), it means what it does in PostgreSQL.</summary>
internal static class ZoneAbbreviations
{
    /// <summary>By minutes east of UTC. A star marks summer time.</summary>
    private static readonly (int Minutes, string Names)[] Offsets =
    [
        (-600, "HST TAHT"), (-570, "MART"), (-540, "AKST GAMT"), (-480, "AKDT* PST"), (-420, "MST PDT*"), (-360, "CST GALT MDT*"),
        (-300, "ACT CDT* COT EST PET"), (-240, "AMT AST BOT EDT*"), (-210, "NFT NST"),
        (-180, "ADT* BRA BRT CLST* GFT PMST PYST* UYT WGT"), (-150, "NDT*"), (-120, "BRST* FNT PMDT* UYST* WGST*"),
        (-60, "AZOT EGT FNST*"), (0, "AZOST* EGST* GMT UCT UT UTC WET Z ZULU"), (60, "BST* CET MET MEZ WAT WEST* WETDST*"),
        (120, "BDST* CEST* CETDST* EET IST MEST* MESZ* METDST* SAST"), (180, "EAT EEST* EETDST* FET IDT*"), (210, "IRT"),
        (240, "MSD* MUT RET SCT"), (270, "AFT"), (300, "MUST* MVT PKT TFT TJT UZT"), (345, "NPT"),
        (360, "ALMT BDT BTT KGST* PKST* UZST* XJT YEKST*"), (390, "MMT"), (420, "ALMST* CXT ICT WAST"),
        (480, "AWST BNT BORT CCT HKT MYT PHT WADT*"), (525, "ACWST"), (540, "AWSST* JAYT JST KST PWT ULAST* WDT*"),
        (570, "ACST CAST"), (600, "AEST CHUT DDUT KDT* LIGT MPT PGT TRUT YAPT"), (630, "ACDT* ACSST* CADT* LHST SADT*"),
        (660, "AEDT* AESST* PONT VUT"), (720, "FJT GILT MHT NZST NZT TVT WAKT WFT"), (765, "CHAST"), (780, "FJST* NZDT* TOT"),
        (825, "CHADT*"),
    ];

    /// <summary>Those whose offset has changed with the history of a zone.</summary>
    private static readonly (string Zone, string Names)[] Histories =
    [
        ("America/Argentina/Buenos_Aires", "ART ARST"), ("America/Asuncion", "PYT"), ("America/Caracas", "VET"),
        ("America/Guyana", "GYT"), ("America/Santiago", "CLT"), ("Antarctica/Davis", "DAVT"), ("Antarctica/Mawson", "MAWT"),
        ("Asia/Anadyr", "ANAST ANAT"), ("Asia/Ashgabat", "TMT"), ("Asia/Baku", "AZST AZT"), ("Asia/Bishkek", "KGT"),
        ("Asia/Colombo", "LKT"), ("Asia/Irkutsk", "IRKST IRKT"), ("Asia/Kamchatka", "PETST PETT"), ("Asia/Krasnoyarsk", "KRAST KRAT"),
        ("Asia/Magadan", "MAGST MAGT"), ("Asia/Novosibirsk", "NOVST NOVT"), ("Asia/Omsk", "OMSST OMST"), ("Asia/Singapore", "SGT"),
        ("Asia/Tbilisi", "GEST GET"), ("Asia/Ulaanbaatar", "ULAT"), ("Asia/Vladivostok", "VLAST VLAT"),
        ("Asia/Yakutsk", "YAKST YAKT"), ("Asia/Yekaterinburg", "YEKT"), ("Asia/Yerevan", "AMST"), ("Atlantic/Stanley", "FKST FKT"),
        ("Australia/Lord_Howe", "LHDT"), ("Europe/Moscow", "MSK"), ("Europe/Volgograd", "VOLT"), ("Indian/Chagos", "IOT"),
        ("Pacific/Easter", "EASST EAST"), ("Pacific/Fakaofo", "TKT"), ("Pacific/Kiritimati", "LINT"), ("Pacific/Kosrae", "KOST"),
        ("Pacific/Niue", "NUT"), ("Pacific/Rarotonga", "CKT"),
    ];

    private static readonly Dictionary<string, string> ZoneOf = Histories
        .SelectMany(row => row.Names.Split(' '), (row, name) => (name, row.Zone))
        .ToDictionary(StringComparer.OrdinalIgnoreCase);

    private static readonly ConcurrentDictionary<string, SessionTimeZone> Known = new(
        Offsets.SelectMany(row => row.Names.Split(' '), (row, name) => new ZonePeriod(row.Minutes * 60, name.EndsWith('*'), name.TrimEnd('*')))
            .ToDictionary(period => period.Abbreviation, period => new SessionTimeZone(period.Abbreviation, ZoneRules.Fixed(period))),
        StringComparer.OrdinalIgnoreCase);

    /// <summary>Null for a word that is no abbreviation.</summary>
    public static SessionTimeZone? Find(string name)
    {
        if (!Known.TryGetValue(name, out SessionTimeZone? found)
            && ZoneOf.TryGetValue(name, out string? zone) && ZoneDatabase.Current?.Find(zone) is { } history)
        {
            found = Known[name] = history.Abbreviated(name.ToUpperInvariant());
        }

        return found;
    }
}
