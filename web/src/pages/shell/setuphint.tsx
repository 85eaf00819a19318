// Leads an administrator from a feature that is off to the console's setup guide.

import type { VNode } from 'preact';
import type { Account } from '../../lib/account/account';
import { canChangeSettings, openConsole } from '../../lib/adminconsole';
import { post } from '../../lib/api';
import { Button } from '../../ui/components/button';
import { t } from '../../ui/text/shell';
import { useInitialLoad } from '../account/initialload';
import type { RecordingList } from '../meeting/recordings/api';

export function SetupButton({ account }: { account: Account }): VNode | null {
  return canChangeSettings(account) ? <Button small action="open-setup" onClick={() => openConsole('setup')}>{t('shell.setup')}</Button> : null;
}

/** Renders nothing while recording is on. */
export function RecordingHint({ account }: { account: Account }): VNode | null {
  const { data } = useInitialLoad(() => post<RecordingList>('/api/v1/recordings', { hostTokens: [] }));
  return data?.disabled ? <div class="row" data-feature="recording"><span class="help">{t('shell.recordingOff')}</span><SetupButton account={account} /></div> : null;
}
