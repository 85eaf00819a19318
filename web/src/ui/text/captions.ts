import { extendText } from '../i18n';
import type english from './en/captions';
import { defineText } from './translate';

/** The texts of captions and transcripts. */
export const t = extendText(defineText<typeof english>(import.meta.glob('./*/captions.ts', { eager: true, import: 'default' })));

export function nameSpeaker({ name, via }: { readonly name: string; readonly via?: string }): string {
  const speaker = name || t('captions.unknown');
  return via ? t('captions.via', { name: speaker, via }) : speaker;
}
