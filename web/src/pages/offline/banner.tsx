// The line above the shell that reports a lost connection, or an upgrade of the appliance.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Icon } from '../../ui/components/icon';
import { useStore } from '../../ui/hooks';
import { t } from '../../ui/text/offline';
import { useMessaging, useSelector } from '../messages/context';
import { siteOutage } from './site';
import './banner.css';

const offlineGraceMs = 1500;

export function ConnectionBanner(): VNode {
  const { app } = useMessaging();
  const { isOffline, isOutdated } = useConnectionState();
  const showsMeeting = useStore(app.navigation.route, ({ view }) => view === 'meeting'); // which has its own notices
  const isInMeeting = useStore(app.store, ({ screen }) => screen === 'meeting');
  const isCutOff = useStore(siteOutage) !== null; // which has its own banner
  const banner = isOffline ? <p class="shell-banner offline"><Icon name="warning" />{t('offline')}</p> : isOutdated && !isInMeeting && (
    <p class="shell-banner">{t('outdated')}<button type="button" data-action="reload" onClick={() => location.reload()}>{t('reload')}</button></p>
  );
  return <div class="shell-status" role="status">{!showsMeeting && !isCutOff && banner}</div>;
}

function useConnectionState(): { isOffline: boolean; isOutdated: boolean } {
  const connected = useSelector((client) => client.connected);
  const [isOffline, setOffline] = useState(false);
  const [isOutdated, setOutdated] = useState(false);
  useLayoutEffect(() => {
    if (connected) {
      detectUpgrade().then(setOutdated, () => undefined); // an upgrade closes the socket
      return setOffline(false);
    }
    const timer = setTimeout(() => setOffline(true), offlineGraceMs);
    return () => clearTimeout(timer);
  }, [connected]);
  return { isOffline, isOutdated };
}

/** Reports whether the appliance's page names another script than this page runs. */
async function detectUpgrade(): Promise<boolean> {
  const served = /\/assets\/index-[\w-]+\.js/.exec(await (await fetch('/')).text())?.[0];
  if (!served || document.querySelector(`[src="${served}"], [href="${served}"]`)) return false;
  navigator.serviceWorker?.getRegistration().then((registration) => registration?.update()).catch(() => undefined);
  return true;
}
