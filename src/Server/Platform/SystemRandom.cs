using System.Security.Cryptography;

namespace Picodata.Server;

/// <summary>Random bytes from the system's cryptographic generator. Thread-safe.</summary>
internal sealed class SystemRandom : Random
{
    public override void NextBytes(Span<byte> buffer) => RandomNumberGenerator.Fill(buffer);

    public override void NextBytes(byte[] buffer) => RandomNumberGenerator.Fill(buffer);

    protected override double Sample() => Math.ScaleB(RandomNumberGenerator.GetInt32(1 << 30), -30);
}
