// The files of a message, and the encryption of their chunks (docs/reference/messaging-api.md#files).

import { concat, fromBase64, hex, integer, utf8 } from '../account/bytes';
import type { Bytes } from '../account/bytes';
import { Failure } from '../api';

export const maxFileBytes = 2 ** 31;
export const maxFiles = 10;
export const chunkBytes = 4 << 20;
export const maxPreviewBytes = 512 << 10;
export const maxPreviewPixels = 1024;
const nonceBytes = 12;
const maxNameLength = 255;

/** Locates and decrypts an upload. */
export interface StoredFile {
  /** The random ID of the upload. */
  readonly id: string;
  /** Its key, in base64. */
  readonly key: string;
  /** The size of the plaintext, in bytes. */
  readonly size: number;
}

/** A JPEG image that the sender has made of a file. */
export interface Preview extends StoredFile {
  /** In pixels. */
  readonly width: number;
  /** In pixels. */
  readonly height: number;
}

/** A file of a message. */
export interface Attachment extends StoredFile {
  /** The name that the sender states, without path separators and control characters. */
  readonly name: string;
  /** The media type that the sender states. Never let a browser interpret the content by it. */
  readonly type?: string;
  /** Present if the file is an image. */
  readonly preview?: Preview;
}

export const countChunks = (size: number): number => Math.max(1, Math.ceil(size / chunkBytes));

export function createStoredFile(size: number): StoredFile {
  const [id, key] = [16, 32].map((length) => crypto.getRandomValues(new Uint8Array(length)));
  return { id: hex(id!), key: btoa(String.fromCharCode(...key!)), size };
}

/** The IDs that a message claims. */
export function listUploads(files: readonly Attachment[] = []): string[] {
  return files.flatMap(({ id, preview }) => (preview ? [id, preview.id] : [id]));
}

/** Replaces what could disguise an extension or leave a directory. A long name keeps its end. */
export function sanitizeName(name: string): string {
  const safe = [...name.replace(/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}/\\]/gu, '_').trim()];
  const short = safe.length > maxNameLength ? [...safe.slice(0, maxNameLength - 21), '…', ...safe.slice(-20)] : safe;
  return short.every((character) => character === '.') ? 'file' : short.join('');
}

const membersOf = (value: unknown): Readonly<Record<string, unknown>> => (typeof value === 'object' && value ? value as Record<string, unknown> : {});
const isWithin = (value: unknown, least: number, most: number): value is number => typeof value === 'number' && Number.isInteger(value) && value >= least && value <= most;

export function parseStoredFile(value: unknown): StoredFile | null {
  const { id, key, size } = membersOf(value);
  const valid = typeof id === 'string' && /^[0-9a-f]{32}$/.test(id) && typeof key === 'string' && /^[A-Za-z0-9+/]{43}=$/.test(key) && isWithin(size, 0, maxFileBytes);
  return valid ? { id, key, size } : null;
}

function parsePreview(value: unknown): Preview | null {
  const [stored, { width, height }] = [parseStoredFile(value), membersOf(value)];
  return stored && stored.size <= maxPreviewBytes && isWithin(width, 1, maxPreviewPixels) && isWithin(height, 1, maxPreviewPixels) ? { ...stored, width, height } : null;
}

/** Omits malformed files and previews. */
export function parseAttachments(value: unknown): Attachment[] {
  return (Array.isArray(value) ? value as unknown[] : []).slice(0, maxFiles).flatMap((item) => {
    const { name, type, preview: image } = membersOf(item);
    const [stored, preview] = [parseStoredFile(item), parsePreview(image)];
    if (!stored || typeof name !== 'string') return [];
    return [{ ...stored, name: sanitizeName(name), ...(typeof type === 'string' && type ? { type } : {}), ...(preview ? { preview } : {}) }];
  });
}

function encodeContext({ id, size }: StoredFile, index: number): Bytes {
  return concat(...['sotto messaging 1 file', id].map(utf8).flatMap((field) => [integer(field.length, 4), field]), integer(size, 8), integer(index, 8));
}

const importKey = ({ key }: StoredFile, use: KeyUsage): Promise<CryptoKey> => crypto.subtle.importKey('raw', fromBase64(key), 'AES-GCM', false, [use]);

export async function sealChunk(file: StoredFile, index: number, plaintext: BufferSource): Promise<Bytes> {
  const iv = crypto.getRandomValues(new Uint8Array(nonceBytes));
  return concat(iv, new Uint8Array(await crypto.subtle.encrypt({ name: 'AES-GCM', iv, additionalData: encodeContext(file, index) }, await importKey(file, 'encrypt'), plaintext)));
}

/** Fails with `file_damaged` unless the data is the whole chunk at that index of the file. */
export async function openChunk(file: StoredFile, index: number, data: Bytes): Promise<Bytes> {
  const parameters = { name: 'AES-GCM', iv: data.subarray(0, nonceBytes), additionalData: encodeContext(file, index) };
  const plaintext = await crypto.subtle.decrypt(parameters, await importKey(file, 'decrypt'), data.subarray(nonceBytes)).catch(() => null);
  if (plaintext?.byteLength !== Math.min(chunkBytes, file.size - index * chunkBytes)) throw new Failure('file_damaged', `chunk ${index} fails authentication`);
  return new Uint8Array(plaintext);
}
