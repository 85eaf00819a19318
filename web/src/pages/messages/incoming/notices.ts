// The inbound service does not know the language of its readers, so it writes its notices in fixed English words.

import { t } from '../../../ui/text/incoming';

export const inboundNotices = [
  ['notice.rateLimit', '⚠️ This webhook has exceeded its rate limit. Some of its messages may be late or missing.'],
  ['notice.noOriginal', '[The original is not attached, because the space cannot accept files by mail.]'],
] as const;

/** Translates a notice that is the last paragraph of a text. */
export function translateNotice(text: string): string {
  const notice = inboundNotices.find(([, written]) => text === written || text.endsWith(`\n\n${written}`));
  return notice ? text.slice(0, -notice[1].length) + t(notice[0]) : text;
}
