// The meeting client's part of the device policy: a meeting is activity, and the user is told of an
// approaching idle timeout and of a remote wipe.

import { language, t } from '../../ui/i18n';
import { loadClientText } from '../../ui/text/client';
import { activityIntervalMs } from '../../lib/account/idle';
import { takeWipeNotice } from '../../lib/account/sitedata';
import type { AccountHost } from './host';

export function followDevicePolicy(app: Pick<AccountHost, 'account' | 'state' | 'notice' | 'setName'>): void {
  const { account } = app;
  setInterval(() => { if (app.state.screen === 'meeting') account.active(); }, 2 * activityIntervalMs);
  if (takeWipeNotice()) void Promise.allSettled([account.settled(), loadClientText(language())]).then(() => app.notice(t('policy.wiped'), 'warn')); // the first screen clears notices
  let warned = false;
  let features = '';
  account.store.subscribe(({ idleWarning = false, disabledFeatures = [] }) => {
    if (idleWarning && !warned) app.notice(t('policy.idleWarning'), 'warn');
    warned = idleWarning;
    if (features !== disabledFeatures.join()) app.setName(app.state.name); // any action redraws the views
    features = disabledFeatures.join();
  });
}
