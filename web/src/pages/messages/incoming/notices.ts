// The inbound service does not know the language of its readers, so it writes its notices in fixed English words.

import { t } from '../../../ui/text/incoming';

export const inboundNotices = [
  ['notice.rateLimit', '⚠️ This webhook has exceeded its rate limit. Some of its messages may be late or missing.'],
  ['notice.inexact', '[This text may be inexact, because some characters of the mail could not be decoded.]'],
  ['notice.noOriginal', '[The original is not attached, because the space cannot accept files by mail.]'],
] as const;

/** Translates the notices that are the last paragraphs of a text. */
export function translateNotice(text: string): string {
  const notice = inboundNotices.find(([, written]) => text === written || text.endsWith(`\n\n${written}`));
  if (!notice) return text;
  const before = text.slice(0, -notice[1].length);
  return (before && `${translateNotice(before.slice(0, -2))}\n\n`) + t(notice[0]);
}
