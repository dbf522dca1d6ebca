namespace Picodata.Bench;

/// <summary>
/// Rows with the sizes and distributions that the specification of TPC-H asks for, as lines of COPY. The same scale gives the same rows.
/// They are not those of its generator, so answers and times cannot be compared with published ones.
/// </summary>
/// <param name="scale">1 gives six million line items.</param>
internal sealed class TpchData(double scale)
{
    private const int SuppliersOfPart = 4, OrderDays = 2406, Colours = 92;

    private static readonly DateOnly FirstDay = new(1992, 1, 1), Today = new(1995, 6, 17);
    private static readonly string[] Regions = ["AFRICA", "AMERICA", "ASIA", "EUROPE", "MIDDLE EAST"];
    private static readonly string[] Segments = ["AUTOMOBILE", "BUILDING", "FURNITURE", "MACHINERY", "HOUSEHOLD"];
    private static readonly string[] Priorities = ["1-URGENT", "2-HIGH", "3-MEDIUM", "4-NOT SPECIFIED", "5-LOW"];
    private static readonly string[] Instructions = ["DELIVER IN PERSON", "COLLECT COD", "NONE", "TAKE BACK RETURN"];
    private static readonly string[] Modes = ["REG AIR", "AIR", "RAIL", "SHIP", "TRUCK", "MAIL", "FOB"];
    private static readonly string[] Types = Combine(
        "STANDARD SMALL MEDIUM LARGE ECONOMY PROMO", "ANODIZED BURNISHED PLATED POLISHED BRUSHED", "TIN NICKEL BRASS STEEL COPPER");

    private static readonly string[] Containers = Combine("SM LG MED JUMBO WRAP", "CASE BOX BAG JAR PKG PACK CAN DRUM");
    private static readonly string[] ColourNames = ["green", "forest", .. Enumerable.Range(2, Colours - 2).Select(number => $"hue{number}")];

    /// <summary>Five for each region, in the order of the regions.</summary>
    private static readonly string[] Nations =
    [
        "ALGERIA", "ETHIOPIA", "KENYA", "MOROCCO", "MOZAMBIQUE", "ARGENTINA", "BRAZIL", "CANADA", "PERU", "UNITED STATES",
        "INDIA", "INDONESIA", "JAPAN", "CHINA", "VIETNAM", "FRANCE", "GERMANY", "ROMANIA", "RUSSIA", "UNITED KINGDOM",
        "EGYPT", "IRAN", "IRAQ", "JORDAN", "SAUDI ARABIA",
    ];

    private static readonly string Prose = MakeProse();

    private readonly int suppliers = (int)(10_000 * scale), customers = (int)(150_000 * scale), parts = (int)(200_000 * scale);

    /// <summary>Each table with its lines.</summary>
    public (string Table, IEnumerable<string> Lines)[] Tables() =>
    [
        ("region", Rows(Regions.Length, (key, chance) => $"{key - 1}\t{Regions[key - 1]}\t{Text(chance, 31, 115)}")),
        ("nation", Rows(Nations.Length, (key, chance) => $"{key - 1}\t{Nations[key - 1]}\t{(key - 1) / 5}\t{Text(chance, 31, 114)}")),
        ("supplier", Rows(suppliers, Supplier)),
        ("customer", Rows(customers, Customer)),
        ("part", Rows(parts, Part)),
        ("partsupp", Rows(parts * SuppliersOfPart, Supply)),
        ("orders", Rows(customers * 10, (number, chance) => Order(number, chance, null))),
        ("lineitem", LineItems()),
    ];

    private static IEnumerable<string> Rows(int count, Func<int, Random, string> row)
    {
        var chance = new Random(count);
        return Enumerable.Range(1, count).Select(key => row(key, chance));
    }

    private static string[] Combine(params string[] lists) =>
        lists.Select(list => list.Split(' ')).Aggregate((first, next) => [.. first.SelectMany(_ => next, (left, right) => $"{left} {right}")]);

    /// <summary>About one comment of an order in a hundred has "special" before "requests".</summary>
    private static string MakeProse()
    {
        string[] words = ("special requests parcels arrive before noon the clerk counts every crate twice late drivers wait near gate seven "
            + "boxes stay dry under roof invoices follow slowly spare pallets return empty customs asks for another stamp").Split(' ');
        var chance = new Random(1);
        return string.Join(' ', Enumerable.Range(0, 200_000).Select(_ => Pick(chance, words)));
    }

    private static string Pick(Random chance, string[] values) => values[chance.Next(values.Length)];

    private static string Text(Random chance, int least, int most) => Prose.Substring(chance.Next(Prose.Length - most), chance.Next(least, most + 1));

    private static decimal Money(long cents) => cents * 0.01m;

    private static int PriceOf(int part) => 90_000 + (part / 10 % 20_001) + (100 * (part % 1000));

    /// <summary>Address, nation, phone and balance.</summary>
    private static string Party(Random chance)
    {
        int nation = chance.Next(Nations.Length);
        string phone = $"{nation + 10}-{chance.Next(100, 1000)}-{chance.Next(100, 1000)}-{chance.Next(1000, 10_000)}";
        return $"{Text(chance, 10, 40)}\t{nation}\t{phone}\t{Money(chance.Next(-99_999, 1_000_000))}";
    }

    private static string Supplier(int key, Random chance) =>
        $"{key}\tSupplier#{key:D9}\t{Party(chance)}\t{(key % 2000 == 77 ? "Customer has Complaints" : Text(chance, 25, 100))}";

    private static string Customer(int key, Random chance) =>
        $"{key}\tCustomer#{key:D9}\t{Party(chance)}\t{Pick(chance, Segments)}\t{Text(chance, 29, 116)}";

    private static string Part(int key, Random chance)
    {
        int maker = chance.Next(1, 6);
        return $"{key}\t{string.Join(' ', chance.GetItems(ColourNames, 5))}\tManufacturer#{maker}\tBrand#{maker}{chance.Next(1, 6)}\t"
            + $"{Pick(chance, Types)}\t{chance.Next(1, 51)}\t{Pick(chance, Containers)}\t{Money(PriceOf(key))}\t{Text(chance, 5, 22)}";
    }

    private int SupplierOf(int part, int which) => ((part + (which * ((suppliers / SuppliersOfPart) + ((part - 1) / suppliers)))) % suppliers) + 1;

    private string Supply(int number, Random chance)
    {
        (int before, int which) = Math.DivRem(number - 1, SuppliersOfPart);
        return $"{before + 1}\t{SupplierOf(before + 1, which)}\t{chance.Next(1, 10_000)}\t{Money(chance.Next(100, 100_001))}\t{Text(chance, 49, 198)}";
    }

    private IEnumerable<string> LineItems()
    {
        var lines = new List<string>();
        foreach (string _ in Rows(customers * 10, (number, chance) => Order(number, chance, lines)))
        {
            foreach (string line in lines)
            {
                yield return line;
            }

            lines.Clear();
        }
    }

    /// <summary>An order follows from its line items, so they are drawn also when nobody wants their lines.</summary>
    private string Order(int number, Random chance, List<string>? lines)
    {
        // a quarter of the keys are in use, and every third customer never orders
        int key = (number / 8 * 32) + (number % 8), customer = (chance.Next(customers / 3) * 3) + chance.Next(1, 3);
        DateOnly day = FirstDay.AddDays(chance.Next(OrderDays));
        int count = chance.Next(1, 8), open = 0;
        long total = 0;
        for (int line = 1; line <= count; line++)
        {
            int part = chance.Next(parts) + 1, supplier = SupplierOf(part, chance.Next(SuppliersOfPart));
            int quantity = chance.Next(1, 51), discount = chance.Next(11), tax = chance.Next(9);
            DateOnly shipped = day.AddDays(chance.Next(1, 122)), promised = day.AddDays(chance.Next(30, 91));
            DateOnly received = shipped.AddDays(chance.Next(1, 31));
            char flag = received > Today ? 'N' : "RA"[chance.Next(2)];
            (string instruction, string mode, string comment) = (Pick(chance, Instructions), Pick(chance, Modes), Text(chance, 10, 43));
            long price = (long)quantity * PriceOf(part);
            total += price * (100 - discount) * (100 + tax) / 10_000;
            open += shipped > Today ? 1 : 0;
            lines?.Add($"{key}\t{part}\t{supplier}\t{line}\t{quantity}\t{Money(price)}\t{Money(discount)}\t{Money(tax)}\t{flag}\t"
                + $"{(shipped > Today ? 'O' : 'F')}\t{shipped:O}\t{promised:O}\t{received:O}\t{instruction}\t{mode}\t{comment}");
        }

        char status = open == 0 ? 'F' : open == count ? 'O' : 'P';
        return $"{key}\t{customer}\t{status}\t{Money(total)}\t{day:O}\t{Pick(chance, Priorities)}\tClerk#{chance.Next(1, 1001):D9}\t0\t{Text(chance, 19, 78)}";
    }
}
