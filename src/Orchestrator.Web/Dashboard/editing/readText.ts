import { formatBytes } from "../ui/format";

const maxBytes = 512 << 10;

/** Windows PowerShell saves text as UTF-16. */
export async function readText(file: File): Promise<string> {
  if (file.size > maxBytes) throw new Error(`${file.name} is larger than ${formatBytes(maxBytes)}`);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const text = new TextDecoder(bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8").decode(bytes);
  if (text.includes("\ufffd") || text.includes("\0"))
    throw new Error(`${file.name} is not Unicode text; save it as UTF-8`);
  return text.replace(/\r\n?/g, "\n");
}
