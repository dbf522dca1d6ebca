using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>The way from a round to its client, for the rows that are streamed before its reply (docs/internals/direct.md).</summary>
public interface IAnswerReceiver
{
    /// <summary>Cancelled when the client cancels the round. Ask for it only if there are pieces.</summary>
    CancellationToken Cancelled { get; }

    /// <summary>
    /// Gives true when the client's connection has taken the piece, and false when it never will. It never fails. The caller may send
    /// one more piece before that.
    /// </summary>
    Task<bool> TakeAsync(AnswerPiece piece);
}

/// <summary>The next bytes of a streamed answer.</summary>
/// <param name="EndsMessage">False when no other message may follow these bytes.</param>
/// <param name="Failed">In the first piece: the client's block as it is if the answer is cut off. Null outside of a block.</param>
public readonly record struct AnswerPiece(byte[] Bytes, bool EndsMessage, BlockState? Failed);
