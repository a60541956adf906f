using CsCheck;

namespace Orchestrator.Testing;

/// <summary>Gives property tests the same inputs in each run, because CsCheck's seed fixes only the first.</summary>
public static class Seeds
{
    /// <summary>Returns a generator with fixed inputs. With ORC_SEARCH=1, CsCheck draws new ones instead.</summary>
    public static Gen<T> Seeded<T>(this Gen<T> generator) =>
        Environment.GetEnvironmentVariable("ORC_SEARCH") == "1" ? generator : new Numbered<T>(generator);

    // Each input follows from its number, so the set of inputs does not depend on the threads that draw them.
    private sealed class Numbered<T>(Gen<T> generator) : Gen<T>
    {
        private const ulong Spread = 0x9E3779B97F4A7C15;
        private uint _drawn;

        public override T Generate(PCG pcg, Size? min, out Size size)
        {
            var number = Interlocked.Increment(ref _drawn);
            return generator.Generate(new PCG(number, number * Spread), min, out size);
        }
    }
}
