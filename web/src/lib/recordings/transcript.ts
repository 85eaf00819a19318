// Decrypts and formats the transcript of a recording (docs/reference/recording-format.md#transcript).

import { fromBase64, utf8 } from '../account/bytes';
import type { Bytes } from '../account/bytes';
import { parseObject, sanitize, sanitizeName } from '../e2ee/format';

const nonceBytes = 12;
const minCueMs = 2000;

/** The response of the API. */
export interface StoredTranscript {
  readonly lines: readonly { start: number; end: number; user?: string; cue?: Record<string, unknown>; sealed?: string }[];
  readonly incomplete?: boolean;
  readonly posted?: boolean;
}

export interface Cue {
  /** In milliseconds from the start of the video. */
  readonly start: number;
  readonly end: number;
  /** The speaker's account ID, or ''. */
  readonly user: string;
  readonly name: string;
  /** The name of a captioner who wrote it for the speaker, or ''. */
  readonly via: string;
  readonly language: string;
  readonly text: string;
}

export interface Transcript { readonly cues: readonly Cue[]; readonly isComplete: boolean }

async function decryptCue(key: CryptoKey, sealed: string): Promise<Record<string, unknown>> {
  const data = fromBase64(sealed);
  const parameters = { name: 'AES-GCM', iv: data.subarray(0, nonceBytes), additionalData: utf8('sotto recording 1 cue') };
  return parseObject(new Uint8Array(await crypto.subtle.decrypt(parameters, key, data.subarray(nonceBytes))));
}

const readText = (value: unknown): string => (typeof value === 'string' ? sanitize(value).replace(/\s+/g, ' ').trim() : '');
const readTime = (value: number): number => (Number.isSafeInteger(value) ? Math.max(0, value) : 0);

/** With a file key, it accepts only the cues that are encrypted under it. */
export async function openTranscript({ lines, incomplete }: StoredTranscript, fileKey: Bytes | null): Promise<Transcript> {
  const key = fileKey && await crypto.subtle.importKey('raw', fileKey, 'AES-GCM', false, ['decrypt']);
  const opened = await Promise.all(lines.map(async ({ start, end, user, cue, sealed = '' }): Promise<Cue> => {
    const { name, via, language, text } = (key ? await decryptCue(key, sealed).catch(() => null) : cue) ?? {};
    return {
      start: readTime(start), end: Math.max(readTime(end), readTime(start) + minCueMs), user: readText(user),
      name: sanitizeName(readText(name)), via: sanitizeName(readText(via)), language: readText(language), text: readText(text),
    };
  }));
  const cues = opened.filter(({ text }) => text).sort((a, b) => a.start - b.start);
  return { cues, isComplete: !incomplete && cues.length === lines.length };
}

const pad = (value: number, digits = 2): string => String(Math.floor(value)).padStart(digits, '0');

/** Returns mm:ss, after the hours if there are any. */
export const formatOffset = (ms: number): string => `${ms >= 3600_000 ? `${pad(ms / 3600_000)}:` : ''}${pad(ms / 60_000 % 60)}:${pad(ms / 1000 % 60)}`;

export const escapeCueText = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');

export function formatWebVTT(cues: readonly Cue[], nameSpeaker: (cue: Cue) => string): string {
  const formatTime = (ms: number): string => `${formatOffset(ms)}.${pad(ms % 1000, 3)}`;
  const blocks = cues.map((cue) => `${formatTime(cue.start)} --> ${formatTime(cue.end)}\n<v ${escapeCueText(nameSpeaker(cue))}>${escapeCueText(cue.text)}</v>\n`);
  return ['WEBVTT\n', ...blocks].join('\n');
}
