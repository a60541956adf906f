/** Returns 96 random bits, which serve as a password or as the id of a request. */
export function makeRandomText(): string {
  return [...crypto.getRandomValues(new Uint8Array(12))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
}
