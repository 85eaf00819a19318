// Tells colleagues, other accounts, guests, callers and encoders apart, by what the server says of them.

import { t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import type { Knocker } from '../../../lib/wire';
import { h } from '../../../ui/dom';
import { icon } from '../../../ui/icons';

type Client = Pick<Knocker, 'colleague' | 'domain' | 'telephone' | 'connector'>;

const glyphs = { colleague: 'verified', account: 'globe', guest: 'warning', caller: 'telephone', encoder: 'broadcast' } as const;
type Affiliation = keyof typeof glyphs;

const findAffiliation = (c: Client): Affiliation =>
  c.telephone ? 'caller' : c.connector ? 'encoder' : c.colleague ? 'colleague' : c.domain ? 'account' : 'guest';

export function describeAffiliation(client: Client): Text {
  const kind = findAffiliation(client);
  return kind === 'account' ? t('affiliation.domain', { domain: client.domain ?? '' }) : t(`affiliation.${kind}`);
}

const createBadge = (kind: Affiliation, text: Text): HTMLElement =>
  h('span', { class: 'affiliation', data: { affiliation: kind } }, icon(glyphs[kind]), h('span', {}, text));

/** Returns a badge for each kind of client. Guests get one too, so text in a name never stands in for a badge. */
export function createAffiliationBadges(clients: readonly Client[]): HTMLElement[] {
  if (clients.length === 1) return clients.map((c) => createBadge(findAffiliation(c), describeAffiliation(c)));
  return (Object.keys(glyphs) as Affiliation[]).flatMap((kind) => {
    const count = clients.filter((c) => findAffiliation(c) === kind).length;
    return count === 0 ? [] : createBadge(kind, t('affiliation.count', { kind: t(`affiliation.${kind}`), count }));
  });
}
