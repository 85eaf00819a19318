// Combines concurrent requests for keys and marks into batches (docs/reference/kms-protocol.md §2).

import { base64url, fromBase64, hex } from './bytes';
import type { Answer } from './line';

const maxBatchSize = 100;
const collectMs = 20;

type Send = (uri: string, members?: object) => Promise<Answer>;
type Results = ReadonlyMap<string, unknown>; // by URI

class Batcher {
  private readonly prefix: string;
  private readonly sendMany: (uris: readonly string[]) => Promise<Results>;
  private collecting: { readonly uris: string[]; readonly results: Promise<Results> } | null = null;
  private active = 0;

  constructor(prefix: string, sendMany: Batcher['sendMany']) {
    this.prefix = prefix;
    this.sendMany = sendMany;
  }

  /** A request waits for a batch only while another is in progress. */
  async request(uri: string, sendOne: () => Promise<unknown>): Promise<unknown> {
    // A malformed URI, which any member can write, would fail the whole batch.
    const isLocal = uri.startsWith(this.prefix) && /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(uri.slice(this.prefix.length));
    try {
      const batched = this.active++ > 0 && isLocal ? await this.joinBatch(uri) : null;
      // A batch omits what it refuses, and a request of its own reports the cause.
      return batched?.get(uri) ?? await sendOne();
    } finally {
      this.active--;
    }
  }

  private joinBatch(uri: string): Promise<Results> {
    if (!this.collecting || this.collecting.uris.length === maxBatchSize) {
      const uris: string[] = [];
      this.collecting = { uris, results: this.sendBatch(uris) };
    }
    this.collecting.uris.push(uri);
    return this.collecting.results;
  }

  private async sendBatch(uris: readonly string[]): Promise<Results> {
    await new Promise((resolve) => setTimeout(resolve, collectMs));
    if (this.collecting?.uris === uris) this.collecting = null;
    return this.sendMany(uris);
  }
}

/** Returns a function that resolves to a key as the KMS sends it. */
export function batchKeys(domain: string, retrieve: Send): (uri: string) => Promise<unknown> {
  const batcher = new Batcher(`kms://${domain}/keys/`, async (keyUris) => {
    const keys = (await retrieve('/keys', { keyUris }))['keys'] as { uri: string }[] | undefined;
    return new Map(keys?.map((key) => [key.uri, key]));
  });
  return (uri) => batcher.request(uri, async () => (await retrieve(uri))['key']);
}

/** Returns a function that marks a resource as a direct space. */
export function batchDirectMarks(domain: string, update: Send): (uri: string) => Promise<unknown> {
  const prefix = `kms://${domain}/resources/`;
  const extractId = (uri: string) => uri.slice(prefix.length).replaceAll('-', '');
  const batcher = new Batcher(prefix, async (uris) => {
    const packed = Uint8Array.from(uris.map(extractId).join('').match(/../g) ?? [], (digits) => parseInt(digits, 16));
    const { resourceIds = '' } = await update('/resources', { mark: 'direct', resourceIds: base64url(packed) });
    const marked = new Set(hex(fromBase64(String(resourceIds))).match(/.{32}/g));
    return new Map(uris.filter((uri) => marked.has(extractId(uri))).map((uri) => [uri, true]));
  });
  return (uri) => batcher.request(uri, () => update(uri, { mark: 'direct' }));
}
