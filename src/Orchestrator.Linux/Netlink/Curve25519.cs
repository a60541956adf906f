using System.Runtime.InteropServices;

namespace Orchestrator.Linux.Netlink;

/// <summary>Computes public keys of WireGuard and age with OpenSSL, because .NET does not offer this curve.</summary>
public static unsafe class Curve25519
{
    private const string Name = "libcrypto.so.3";
    private const int X25519 = 1034;

    public static byte[] PublicKeyOf(byte[] privateKey)
    {
        var (publicKey, length) = (new byte[WireGuardPeer.KeyLength], (nuint)WireGuardPeer.KeyLength);
        fixed (byte* given = privateKey, result = publicKey)
        {
            var key = EVP_PKEY_new_raw_private_key(X25519, 0, given, (nuint)privateKey.Length);
            var isDone = key != 0 && EVP_PKEY_get_raw_public_key(key, result, &length) == 1;
            EVP_PKEY_free(key);
            return isDone ? publicKey : throw new IOException($"{Name} cannot compute a public key");
        }
    }

    [DllImport(Name)]
    private static extern nint EVP_PKEY_new_raw_private_key(int type, nint engine, byte* key, nuint length);

    [DllImport(Name)]
    private static extern int EVP_PKEY_get_raw_public_key(nint key, byte* result, nuint* length);

    [DllImport(Name)]
    private static extern void EVP_PKEY_free(nint key);
}
