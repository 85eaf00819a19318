import type { Attachment } from '../../../lib/messaging/attachment';
import type { Space } from '../../../lib/messaging/space';
import { runAction, useMessaging, useSelector } from '../context';
import { saveFile } from '../saving';

/** The running downloads by space and file. They outlast the card or the viewer that started them. */
const downloads = new Map<string, { abort: AbortController; received: number }>();

/** `received` counts bytes, and is null without a download. */
export function useDownload(space: Space | null, file: Attachment): { received: number | null; toggleDownload(): Promise<void> } {
  const messaging = useMessaging();
  const key = `${space?.id}/${file.id}`;
  const toggleDownload = async (): Promise<void> => {
    if (downloads.has(key) || !space) return downloads.get(key)?.abort.abort();
    const progress = { abort: new AbortController(), received: 0 };
    downloads.set(key, progress);
    const { signal } = progress.abort;
    messaging.changes.notify();
    const content = space.files.open(file).pipeThrough(new TransformStream<Uint8Array<ArrayBuffer>, Uint8Array<ArrayBuffer>>({
      transform(chunk, controller) {
        progress.received += chunk.length;
        messaging.changes.notify();
        controller.enqueue(chunk);
      },
    }));
    await runAction(messaging, saveFile(file, content, signal).catch((e: unknown) => { if (!signal.aborted) throw e; }));
    downloads.delete(key);
    messaging.changes.notify();
  };
  return { received: useSelector(() => downloads.get(key)?.received ?? null), toggleDownload };
}
