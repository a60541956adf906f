import { useEffect, useState } from "preact/hooks";
import { Copyable } from "../ui/Copyable";
import { decodeBase64 } from "../ui/format";
import { encodeBase64 } from "../ui/words";
import type { Source } from "./states";

/** Shows the public keys of a source. */
export function SourceKeys({ source: { keys } }: { source: Source }) {
  return (
    <>
      {keys?.deployKey && (
        <Copyable label="Add this deploy key to the repository, without write access" text={keys.deployKey} />
      )}
      {keys?.ageRecipients[0] && <Copyable label="Key for SOPS" text={keys.ageRecipients[0]} />}
      {keys?.hostKeys.map((line) => (
        <HostKey key={line} line={line} />
      ))}
    </>
  );
}

function HostKey({ line }: { line: string }) {
  const [kind, key = ""] = line.split(" ");
  const [shown, setShown] = useState(key);
  // Without TLS, browsers compute no digest, and the key itself is shown.
  useEffect(() => {
    crypto.subtle
      ?.digest("SHA-256", Uint8Array.from(decodeBase64(key)))
      .then((digest) => setShown(`SHA256:${encodeBase64(new Uint8Array(digest)).replace(/=+$/, "")}`));
  }, []);
  return (
    <small>
      Pinned host key: <code>{shown}</code> ({kind})
    </small>
  );
}
