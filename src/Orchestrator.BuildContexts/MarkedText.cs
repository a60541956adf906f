using System.Text;

namespace Orchestrator.BuildContexts;

public static class MarkedText
{
    /// <summary>Decodes UTF-8, or the encoding that the first bytes name. Windows PowerShell writes UTF-16.</summary>
    public static string Decode(byte[] bytes, int length)
    {
        using var reader = new StreamReader(new MemoryStream(bytes, 0, length), Encoding.UTF8);
        return reader.ReadToEnd();
    }
}
