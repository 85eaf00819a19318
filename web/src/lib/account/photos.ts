// Profile photos. They come from the identity service through the secure channel, and stay in memory.
// A colleague's photo needs its version from the appliance, which applies the contact rules.

import { Transport } from '../messaging/transport';
import type { Backend } from '../messaging/backend';
import type { Identity } from '../schema';
import type { Agent } from './agent';
import { toBase64 } from './bytes';

export const maxFileMegabytes = 50;
const photoPixels = 192;
const maxUploadBytes = 44 << 10; // a request has 64 KiB, and the image is in base64
const maxLookup = 100;
const concurrentDownloads = 4;
const maxAgeMs = 60_000;

interface Entry { version: string; url: string; checkedAt: number; listeners: Set<() => void> }

/** Returns the central square of an image as a small JPEG without metadata, or null if the browser cannot decode the file. */
export async function encodePhoto(file: Blob): Promise<Uint8Array | null> {
  const bitmap = file.size > maxFileMegabytes << 20 ? null : await createImageBitmap(file).catch(() => null);
  const canvas = new OffscreenCanvas(photoPixels, photoPixels);
  const context = canvas.getContext('2d');
  if (!bitmap || !context) return null;
  const side = Math.min(bitmap.width, bitmap.height);
  context.fillStyle = '#fff';
  context.fillRect(0, 0, photoPixels, photoPixels);
  context.imageSmoothingQuality = 'high';
  context.drawImage(bitmap, (bitmap.width - side) / 2, (bitmap.height - side) / 2, side, side, 0, 0, photoPixels, photoPixels);
  bitmap.close();
  for (const quality of [0.92, 0.7]) {
    const image = await canvas.convertToBlob({ type: 'image/jpeg', quality });
    if (image.size <= maxUploadBytes) return new Uint8Array(await image.arrayBuffer());
  }
  return null;
}

/** The photos of the organization's users, by user ID. */
export class Photos {
  private readonly agent: Pick<Agent, 'callIdentity'>;
  private readonly messaging: Transport;
  private readonly ownId: string;
  private readonly entries = new Map<string, Entry>();
  private readonly pending: string[] = [];
  private queue = Promise.resolve();

  constructor(agent: Pick<Agent, 'callIdentity'> & Backend['agent'], ownId: string) {
    this.agent = agent;
    this.messaging = new Transport({ origin: '', agent });
    this.ownId = ownId;
  }

  /** Returns a data URL, or '' if no photo is known. */
  getUrl(user: string): string {
    return this.entries.get(user)?.url ?? '';
  }

  /** Loads a photo unless it is fresh, and reports its changes until the returned function is called. */
  subscribe(user: string, listener: () => void): () => void {
    const entry = this.ensureEntry(user);
    entry.listeners.add(listener);
    if (Date.now() - entry.checkedAt > maxAgeMs) this.scheduleCheck(user);
    return () => void entry.listeners.delete(listener);
  }

  /** Sets or removes the photo of the signed-in user. */
  async replaceOwn(user: string, image: Uint8Array | null): Promise<void> {
    await this.agent.callIdentity(image ? 'PUT' : 'DELETE', '/v1/me/photo', image ? { image: toBase64(image) } : undefined);
    this.scheduleCheck(user);
    await this.queue;
  }

  private ensureEntry(user: string): Entry {
    const entry = this.entries.get(user) ?? { version: '', url: '', checkedAt: 0, listeners: new Set() };
    this.entries.set(user, entry);
    return entry;
  }

  private scheduleCheck(user: string): void {
    this.ensureEntry(user).checkedAt = Date.now();
    this.pending.push(user);
    // After a failure, the initials or the previous photo stay until the next check.
    this.queue = this.queue.then(() => this.checkPending()).catch(() => undefined);
  }

  private async checkPending(): Promise<void> {
    const ids = this.pending.splice(0, maxLookup);
    if (ids.length === 0) return;
    const { versions } = await this.fetchVersions(ids);
    const changed = ids.filter((user) => (versions[user] ?? '') !== this.ensureEntry(user).version);
    while (changed.length > 0) {
      await Promise.allSettled(changed.splice(0, concurrentDownloads).map((user) => this.loadVersion(user, versions[user] ?? '')));
    }
  }

  private fetchVersions(ids: readonly string[]): Promise<Identity['PhotoVersions']> {
    if (ids.some((id) => id !== this.ownId)) return this.messaging.call('GET', `/photos?ids=${ids.map(encodeURIComponent).join()}`);
    return this.agent.callIdentity('GET', '/v1/me/photo') as Promise<Identity['PhotoVersions']>; // messaging may be turned off
  }

  private async loadVersion(user: string, version: string): Promise<void> {
    const path = `/v1/directory/photos/${encodeURIComponent(user)}?version=${encodeURIComponent(version)}`;
    const photo = version ? await this.agent.callIdentity('GET', path) as Identity['Photo'] : null;
    const entry = Object.assign(this.ensureEntry(user), { version, url: photo ? `data:image/jpeg;base64,${photo.image}` : '' });
    for (const listener of entry.listeners) listener();
  }
}
