// The user's iCalendar feed. It is a grant, whose URL is shown only once.

import './calendar.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { call } from '../../lib/api';
import type { Identity } from '../../lib/schema';
import { refreshShareOrigin, shareOrigin } from '../../lib/sharing';
import { Button } from '../../ui/components/button';
import { confirmAction } from '../../ui/components/dialog';
import { Loaded, Notice } from '../../ui/components/feedback';
import { useQuery } from '../../ui/components/query';
import { t } from '../../ui/text/calendar';
import type { Shell } from '../messages/shell';

export function FeedSection({ app }: { app: Shell }): VNode {
  const [url, setUrl] = useState('');
  const query = useQuery(() => call<Identity['GrantPage']>('GET', '/api/v1/grants?kind=calendar-feed'));
  const createFeed = async (): Promise<void> => {
    const [{ path }] = await Promise.all([call<{ path: string }>('POST', '/api/v1/calendar-feeds'), refreshShareOrigin()]);
    setUrl(shareOrigin() + path);
  };
  const revokeFeeds = async (grants: readonly { id: string }[]): Promise<void> => {
    await Promise.all(grants.map(({ id }) => call('DELETE', `/api/v1/grants/${id}`)));
    setUrl('');
  };
  const confirmRevocation = (grants: readonly { id: string }[]): void => confirmAction({
    name: 'revoke-feed', title: t('feed.revoke'), message: t('feed.revoke.warning'), label: t('feed.revoke'), run: () => revokeFeeds(grants),
  });
  return (
    <section class="stack tight">
      <h3>{t('feed.title')}</h3>
      <p class="help">{t('feed.help')}</p>
      {url && <><code class="feed-url">{url}</code><Notice tone="warning">{t('feed.once')}</Notice></>}
      <Loaded query={query}>
        {({ grants }) => (
          <>
            {grants.length > 0 && !url && <p>{t('feed.exists')}</p>}
            <div class="row">
              {url
                ? <Button small action="copy-feed" onClick={() => void app.copy(url, t('feed.copied'))}>{t('feed.copy')}</Button>
                : <Button small action="create-feed" onClick={createFeed}>{t(grants.length > 0 ? 'feed.replace' : 'feed.create')}</Button>}
              {grants.length > 0 && <Button small action="revoke-feed" onClick={() => confirmRevocation(grants)}>{t('feed.revoke')}</Button>}
            </div>
          </>
        )}
      </Loaded>
    </section>
  );
}
