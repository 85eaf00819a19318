// Tells a signed-in user what is unavailable while the node's site is cut off (docs/operate/sites.md).

import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { Dialog, openDialog } from '../../ui/components/dialog';
import { Icon } from '../../ui/components/icon';
import { useStore } from '../../ui/hooks';
import { Signal } from '../../ui/signal';
import { t } from '../../ui/text/offline';
import type { ViewProps } from '../viewprops';
import './banner.css';

type Outage = 'cut-off' | 'autonomous';

const pollMs = 20_000;
const outagePollMs = 3000;

/** Null unless the node reports that it is cut off. */
export const siteOutage = new Signal<Outage | null>(null);

async function fetchSiteState(): Promise<unknown> {
  const response = await fetch('/api/v1/site', { credentials: 'omit', signal: AbortSignal.timeout(pollMs) });
  return (await response.json() as { state?: unknown }).state;
}

/** Polls while the page is visible, unless the node belongs to no site. Returns the function that stops. */
function followSite(): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const stopped = new AbortController();
  const poll = async (): Promise<void> => {
    if (document.hidden || stopped.signal.aborted) return;
    const state = await fetchSiteState().catch(() => undefined);
    siteOutage.set(state === 'cut-off' || state === 'autonomous' ? state : null);
    clearTimeout(timer);
    if (state === 'single') stopped.abort();
    else timer = setTimeout(() => void poll(), siteOutage.get() ? outagePollMs : pollMs);
  };
  document.addEventListener('visibilitychange', () => void poll(), { signal: stopped.signal });
  void poll();
  return () => stopped.abort();
}

export function SiteBanner({ app }: Pick<ViewProps, 'app'>): VNode {
  const outage = useStore(siteOutage);
  const showsMeeting = useStore(app.navigation.route, ({ view }) => view === 'meeting');
  useLayoutEffect(followSite, []);
  useLayoutEffect(() => {
    if (outage && app.state.screen === 'meeting') app.notice(t('site.inMeeting'), 'warn');
  }, [app, outage]);
  return (
    <div class="shell-status" aria-live="polite">
      {outage && !showsMeeting && (
        <p class="shell-banner offline">
          <Icon name="warning" />{t('site.banner')}
          <button type="button" data-action="site-details" onClick={() => openDialog(<OutageDialog outage={outage} />)}>{t('site.details')}</button>
        </p>
      )}
    </div>
  );
}

function OutageDialog({ outage }: { outage: Outage }): VNode {
  return (
    <Dialog name="site" title={t('site.title')}>
      <p>{t(`site.${outage}`)}</p>
      <p>{t('site.unavailable')}</p>
      <p>{t('site.staySignedIn')}</p>
    </Dialog>
  );
}
