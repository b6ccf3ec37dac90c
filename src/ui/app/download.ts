/** Lifetime of the blob URL. Some browsers read it only after the user has picked a folder. */
const KEPT_MS = 60_000;

/** Starts a file download. The browser never renders the content, whatever it is. */
export function download(name: string, parts: readonly BlobPart[]): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([...parts], { type: 'application/octet-stream' }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), KEPT_MS);
}
