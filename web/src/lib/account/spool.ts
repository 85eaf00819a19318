// The directory in the origin private file system through which large downloads pass in plaintext.

export const openSpool = async (create: boolean): Promise<FileSystemDirectoryHandle> =>
  (await navigator.storage.getDirectory()).getDirectoryHandle('sotto-downloads', { create });

/** Removes the copies that were last written before a time. One that is being written is locked, and stays. */
export async function removeCopies(before = Infinity): Promise<void> {
  try {
    const spool = await openSpool(false);
    for await (const entry of (spool as unknown as { values(): AsyncIterable<FileSystemFileHandle> }).values()) {
      if ((await entry.getFile()).lastModified < before) await spool.removeEntry(entry.name).catch(() => {});
    }
  } catch { /* there is no such directory */ }
}
