namespace Picodata.Sql.Execution;

/// <summary>
/// Gives the statement's thread what several threads make of morsels, in the order of the morsels.
/// They work in rounds, inside of <see cref="Next"/>: while a client waits between two fetches, nothing runs.
/// </summary>
internal sealed class GatheredBatches(MorselReaders readers, BatchInput[] inputs, BatchWorker worker) : BatchSource
{
    /// <summary>A reader ends its round at so many rows, also inside of a morsel: a join may make any number of them.</summary>
    private const int MostRows = 16 * 1024;

    private const int MostMorsels = 256;

    private readonly Output[] outputs = Array.ConvertAll(readers.All, _ => new Output(inputs.Length));
    private readonly Batch batch = worker.NewBatch();

    /// <summary>For each reader in the next round. Rounds grow, for a client that wants the first rows only.</summary>
    private int morsels;

    public override Batch? Next()
    {
        worker.CheckCancelled();
        batch.Begin(worker);
        long[][] targets = Array.ConvertAll(inputs, batch.Add);
        while (true)
        {
            // a morsel that is not done stands before all later ones
            long unfinished = readers.All.Min(reader => reader.Morsel);
            while (batch.Count < Batch.Size && Earliest() is { } output && output.Morsel <= unfinished)
            {
                batch.Count += output.Take(targets, batch.Count);
            }

            if (batch.Count > 0 || (readers.IsDry && unfinished == Morsels.None))
            {
                return batch.Count > 0 ? batch : null;
            }

            RunRound();
        }
    }

    private Output? Earliest()
    {
        Output earliest = outputs[0];
        foreach (Output output in outputs)
        {
            earliest = output.Morsel < earliest.Morsel ? output : earliest;
        }

        return earliest.Morsel == Morsels.None ? null : earliest;
    }

    private void RunRound()
    {
        if (morsels == 0)
        {
            morsels = MorselReaders.FirstAlone;
            Read(0);
            return;
        }

        morsels = Math.Min(4 * morsels, MostMorsels);
        readers.RunAll(Read);
    }

    private void Read(int number)
    {
        (MorselReader reader, Output output) = (readers.All[number], outputs[number]);
        output.DropTaken();
        for (int left = morsels; output.Rows < MostRows && (reader.Morsel != Morsels.None || (left-- > 0 && reader.TryTake()));)
        {
            if (reader.Next() is { } rows)
            {
                output.Add(reader.Morsel, rows, inputs);
            }
        }
    }

    /// <summary>The references of the rows that one reader has made.</summary>
    private sealed class Output(int width)
    {
        private readonly List<long>[] references = [.. Enumerable.Range(0, width).Select(_ => new List<long>())];
        private readonly Queue<(long Morsel, int Rows)> pieces = [];
        private int taken, takenOfPiece;

        public int Rows => references[0].Count;

        /// <summary>Of the next row.</summary>
        public long Morsel => pieces.Count == 0 ? Morsels.None : pieces.Peek().Morsel;

        public void Add(long morsel, Batch rows, BatchInput[] inputs)
        {
            pieces.Enqueue((morsel, rows.Count));
            for (int i = 0; i < inputs.Length; i++)
            {
                references[i].AddRange(rows.RowsOf(inputs[i]).AsSpan(0, rows.Count));
            }
        }

        /// <summary>Copies next rows of one morsel into a batch that has so many; gives their number.</summary>
        public int Take(long[][] targets, int had)
        {
            int count = Math.Min(Batch.Size - had, pieces.Peek().Rows - takenOfPiece);
            for (int i = 0; i < targets.Length; i++)
            {
                references[i].CopyTo(taken, targets[i], had, count);
            }

            (taken, takenOfPiece) = (taken + count, takenOfPiece + count);
            if (takenOfPiece == pieces.Peek().Rows)
            {
                pieces.Dequeue();
                takenOfPiece = 0;
            }

            return count;
        }

        public void DropTaken()
        {
            Array.ForEach(references, list => list.RemoveRange(0, taken));
            taken = 0;
        }
    }
}
