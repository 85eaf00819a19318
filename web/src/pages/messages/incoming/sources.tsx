// What the lists of webhooks and of mail addresses share.

import './incoming.css';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Source } from '../../../lib/account/kms';
import type { Space } from '../../../lib/messaging/space';
import { hasCode } from '../../../lib/messaging/transport';
import { useQuery } from '../../../ui/components/query';
import { language } from '../../../ui/i18n';
import { t } from '../../../ui/text/incoming';
import { useMessaging, useSelector } from '../context';
import type { Messaging } from '../context';
import { nameOf } from '../people/names';

export const maxSources = 20;
// No event announces the creation, the use or the pausing of a source.
const refreshMs = 5000;

interface SourceList {
  /** The base URL of webhooks, or the domain of addresses. Empty if the account cannot obtain one. */
  readonly endpoint: string;
  readonly sources: readonly Source[];
}

async function loadSources({ app, client }: Messaging, space: Space, mail: boolean): Promise<SourceList> {
  const ignoreCode = (code: string) => (e: unknown): null => {
    if (hasCode(e, code)) return null;
    throw e;
  };
  const [inbound, listed] = await Promise.all([
    client.services.transport.call<{ url: string }>('GET', '/inbound').catch(ignoreCode('feature_disabled')),
    app.account.keys.listSources(space.resource, mail).catch(ignoreCode('forbidden')),
  ]);
  return { endpoint: (inbound && listed && (mail ? listed.mailDomain : inbound.url)) ?? '', sources: listed?.sources ?? [] };
}

export function useSources(space: Space, mail: boolean): ReturnType<typeof useQuery<SourceList>> {
  const messaging = useMessaging();
  const [pollMs, setPollMs] = useState(0);
  const query = useQuery(() => loadSources(messaging, space, mail), [space.id], pollMs);
  useEffect(() => setPollMs(query.data?.endpoint || query.data?.sources.length ? refreshMs : 0), [query.data]);
  return query;
}

export function SourceSummary({ source: { name, ownerId, useDate, paused, mail, senders } }: { source: Source }): VNode {
  const owner = useSelector((client) => nameOf(client, ownerId));
  const time = useDate && new Date(useDate).toLocaleString(language(), { dateStyle: 'medium', timeStyle: 'short' });
  const entries = senders?.split(' ') ?? [];
  return (
    <div>
      <span class="msg-tagged"><span>{name}</span>{paused && <span class="msg-tag external">{t('paused')}</span>}</span>
      {mail && <p class="help">{entries.includes('*') ? t('senders.anyone') : t('senders.list', { senders: entries.join(', ') })}</p>}
      <p class="help">{t(paused ? (mail ? 'mail.paused.help' : 'paused.help') : 'owner', { owner })}</p>
      <p class="help">{time ? t('used', { time }) : t('unused')}</p>
    </div>
  );
}
