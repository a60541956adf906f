/** Lets the browser save the text as a file. */
export function saveFile(name: string, parts: string[], type = "text/plain"): void {
  const href = URL.createObjectURL(new Blob(parts, { type }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
