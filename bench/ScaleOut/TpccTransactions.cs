using Picodata.ClusterUnit.Scale;
using static Picodata.Bench.TpccTables;

namespace Picodata.Bench;

/// <summary>TPC-C's five transactions in its mix, at READ COMMITTED. Items and customers are uniform, and clients never pause.</summary>
internal static class TpccTransactions
{
    private const string District = "w = $1 AND d = $2";

    /// <summary>A client begins with three transactions of each kind, so that it prepares its statements during the warm-up.</summary>
    private static readonly int[] FirstOfKinds = [0, 45, 88, 92, 96];

    public static Workload Mix { get; } = new("TPC-C", RunAsync, Conditions) { InModel = ModelledWork.TpcC };

    private static async Task RunAsync(Terminal client)
    {
        int district = client.Random.Next(Districts) + 1;
        bool commits = true;
        await client.QueryAsync("BEGIN");
        switch (client.Begun <= 3 * FirstOfKinds.Length ? FirstOfKinds[client.Begun % FirstOfKinds.Length] : client.Random.Next(100))
        {
            case < 45:
                commits = await NewOrderAsync(client, district);
                break;
            case < 88:
                await PaymentAsync(client, district);
                break;
            case < 92:
                await OrderStatusAsync(client, district);
                break;
            case < 96:
                await DeliveryAsync(client);
                break;
            default:
                await StockLevelAsync(client, district);
                break;
        }

        await client.QueryAsync(commits ? "COMMIT" : "ROLLBACK");
    }

    /// <summary>One line in a hundred comes from another warehouse. Returns false for the 1 % of orders with an unknown item.</summary>
    private static async Task<bool> NewOrderAsync(Terminal client, int d)
    {
        (int w, int c) = (client.Key, client.Random.Next(Customers) + 1);

        // All clients lock the stock in the same order.
        (int Item, int Supplier)[] lines =
            [.. Enumerable.Range(0, client.Random.Next(5, 16)).Select(_ => (client.Random.Next(Items) + 1, client.RemoteKey(1))).Order()];
        if (client.Random.Next(100) == 0)
        {
            lines[^1].Item = Items + 1;
        }

        await client.NumberAsync(
            $"SELECT c, discount, surname, credit, tax FROM customer JOIN warehouse USING (w) WHERE {District} AND c = $3", w, d, c);
        int o = await client.NumberAsync($"SELECT next_order, tax FROM district WHERE {District} FOR UPDATE", w, d);
        await client.QueryAsync($"UPDATE district SET next_order = $3 WHERE {District}", w, d, o + 1);
        await client.QueryAsync(
            "INSERT INTO orders VALUES ($1, $2, $3, $4, now(), NULL, $5, $6)",
            w, d, o, c, lines.Length, lines.All(line => line.Supplier == w));
        await client.QueryAsync("INSERT INTO new_order VALUES ($1, $2, $3)", w, d, o);
        foreach ((int index, (int item, int supplier)) in lines.Index())
        {
            if (await client.QueryAsync("SELECT price, name, data FROM item WHERE i = $1", item) is not [var price])
            {
                return false;
            }

            int quantity = client.Random.Next(1, 11);
            int stock = await client.NumberAsync("SELECT quantity, data FROM stock WHERE w = $1 AND i = $2 FOR UPDATE", supplier, item);
            await client.QueryAsync(
                "UPDATE stock SET quantity = $3, ytd = ytd + $4, order_count = order_count + 1, remote_count = remote_count + $5 "
                    + "WHERE w = $1 AND i = $2",
                supplier, item, stock - quantity + (stock - quantity < 10 ? 91 : 0), quantity, supplier == w ? 0 : 1);
            await client.QueryAsync(
                "INSERT INTO order_line VALUES ($1, $2, $3, $4, $5, $6, NULL, $7, $8)",
                w, d, o, index + 1, item, supplier, quantity, quantity * Convert.ToInt32(price));
        }

        return true;
    }

    /// <summary>Fifteen customers in a hundred belong to another warehouse.</summary>
    private static async Task PaymentAsync(Terminal client, int d)
    {
        (int w, int customerW, int amount) = (client.Key, client.RemoteKey(15), client.Random.Next(100, 500_001));
        int customerD = customerW == w ? d : client.Random.Next(Districts) + 1;
        await client.NumberAsync("UPDATE warehouse SET ytd = ytd + $2 WHERE w = $1 RETURNING w, address", w, amount);
        await client.NumberAsync($"UPDATE district SET ytd = ytd + $3 WHERE {District} RETURNING d, address", w, d, amount);
        int c = await ChooseCustomerAsync(client, customerW, customerD);
        await client.NumberAsync(
            "UPDATE customer SET balance = balance - $4, paid = paid + $4, payments = payments + 1, "
                + $"data = CASE credit WHEN 'BC' THEN left($5 || data, 500) ELSE data END WHERE {District} AND c = $3 RETURNING c, balance",
            customerW, customerD, c, amount, $"{w} {d} {amount};");
        await client.QueryAsync(
            "INSERT INTO history VALUES ($1, $2, $3, $4, $5, $6, now(), $7)", w, Guid.NewGuid(), d, customerW, customerD, c, amount);
    }

    private static async Task OrderStatusAsync(Terminal client, int d)
    {
        (int w, int c) = (client.Key, await ChooseCustomerAsync(client, client.Key, d));
        await client.NumberAsync($"SELECT c, balance, first_name, surname FROM customer WHERE {District} AND c = $3", w, d, c);
        int o = await client.NumberAsync(
            $"SELECT o, entered, carrier FROM orders WHERE {District} AND c = $3 ORDER BY o DESC LIMIT 1", w, d, c);
        await client.QueryAsync($"SELECT i, supplier, quantity, amount, delivered FROM order_line WHERE {District} AND o = $3", w, d, o);
    }

    /// <summary>After a lost connection, the client's last delivery may still be committing. Its orders are left alone.</summary>
    private static async Task DeliveryAsync(Terminal client)
    {
        (int w, int carrier) = (client.Key, client.Random.Next(1, 11));
        for (int d = 1; d <= Districts; d++)
        {
            if (await client.QueryAsync($"SELECT o FROM new_order WHERE {District} ORDER BY o LIMIT 1", w, d) is not [var o]
                || await client.QueryAsync($"DELETE FROM new_order WHERE {District} AND o = $3 RETURNING o", w, d, o) is [])
            {
                continue;
            }

            int c = await client.NumberAsync($"UPDATE orders SET carrier = $4 WHERE {District} AND o = $3 RETURNING c", w, d, o, carrier);
            await client.QueryAsync($"UPDATE order_line SET delivered = now() WHERE {District} AND o = $3", w, d, o);
            int total = await client.NumberAsync($"SELECT sum(amount) FROM order_line WHERE {District} AND o = $3", w, d, o);
            await client.QueryAsync(
                $"UPDATE customer SET balance = balance + $4, deliveries = deliveries + 1 WHERE {District} AND c = $3", w, d, c, total);
        }
    }

    private static async Task StockLevelAsync(Terminal client, int d)
    {
        int next = await client.NumberAsync($"SELECT next_order FROM district WHERE {District}", client.Key, d);
        await client.NumberAsync(
            $"SELECT count(DISTINCT i) FROM order_line JOIN stock s USING (w, i) WHERE {District} AND o >= $3 AND s.quantity < $4",
            client.Key, d, next - 20, client.Random.Next(10, 21));
    }

    /// <summary>Six customers in ten are looked up by their surname.</summary>
    private static async Task<int> ChooseCustomerAsync(Terminal client, int w, int d)
    {
        if (client.Random.Next(10) >= 6)
        {
            return client.Random.Next(Customers) + 1;
        }

        List<object> found = await client.QueryAsync(
            $"SELECT c FROM customer WHERE {District} AND surname = $3 ORDER BY first_name", w, d, $"name {client.Random.Next(Surnames)}");
        return Convert.ToInt32(found[(found.Count - 1) / 2]);
    }
}
