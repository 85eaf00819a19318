// Recognizes a draft that addresses the assistant. Received messages never pass through here.

import type { Person } from '../../../lib/messaging/directory';
import type { Space } from '../../../lib/messaging/space';
import { listTranslations, t } from '../../../ui/text/assistant';

/** Identifies the suggestion. It is never sent. */
export const assistantAccount = 'assistant@mention.invalid';

const names = listTranslations('name');
const mentionSyntax = new RegExp(`^\\s*[@\\uff20](?:${names.join('|')})(?![\\w'-]|\\.\\w)[\\s,:\\u3001]*`, 'iu');

/** The consent of another organization covers only that organization's users. */
const hasAssistant = (space: Space): boolean => !space.info.host && space.access.current?.services.includes('summarizer') === true;

export function suggestAssistant(space: Space, { start, query }: { start: number; query: string }): Person[] {
  const matches = start === 0 && hasAssistant(space) && names.some((name) => name.startsWith(query.normalize('NFKC').toLowerCase()));
  return matches ? [{ account: assistantAccount, name: t('name'), email: t('suggestion') }] : [];
}

/** Returns the words after a leading mention of the assistant, or null for an ordinary message. */
export function findRequest(space: Space, text: string): string | null {
  return mentionSyntax.test(text) && hasAssistant(space) ? text.replace(mentionSyntax, '') : null;
}
