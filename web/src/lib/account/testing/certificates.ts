import { readFileSync } from 'node:fs';
import { fromBase64 } from '../bytes';
import type { Bytes } from '../bytes';

const texts = JSON.parse(readFileSync(new URL('certificates.json', import.meta.url), 'utf8')) as Record<string, string>;

/** A certificate of certificates.sh, or directKey. */
export const der = (name: string): Bytes => fromBase64(texts[name]!);
