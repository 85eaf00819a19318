import type { VNode } from 'preact';
import { labelDevice } from '../../../lib/account/devicelabel';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import type { Grant } from '../appliance/grantlists';
import { account } from '../session';
import { Badge, Button, api, confirmAction } from '../ui';
import { EndingGrants } from './endinggrants';

const t = consoleText('accounts/devices');

type Named = Identity['Named'];

export const formatDevice = ({ id, name }: Named): string => (name ? labelDevice(id, name) : id);

/** The KMS ends a source whose device it does not know with any wipe of its owner. */
async function loadWipeFilter(user: string, device?: string): Promise<(grant: Grant) => boolean> {
  const { devices } = await api.get('/v1/users/{user}/wipe-scope', { path: { user }, query: { device } });
  return (grant) => (grant.issuer.device ? devices.includes(grant.issuer.device) : 'resource' in grant);
}

/** Without `device`, it wipes all devices of the user. */
export function confirmWipe({ id: user, name }: Named, device?: Named): void {
  confirmAction({
    title: device ? t('wipeTitle', { name, device: formatDevice(device) }) : t('wipeAllTitle', { name }), label: t('wipe'), done: t('wipeRequested'),
    message: <div class="stack tight"><p>{t('wipeMessage')}</p><EndingGrants account={user} loadFilter={() => loadWipeFilter(user, device?.id)} /></div>,
    run: () => api.post('/v1/users/{user}/wipes', { path: { user }, body: { device: device?.id } }),
  });
}

/** Only a browser stores data that a wipe can erase. */
export function DeviceActions({ user, device }: { user: Named; device: Named }): VNode {
  if (device.id === account.state.device) return <Badge tone="good">{t('thisDevice')}</Badge>;
  const kind = device.id.startsWith('di_') ? 'application' : user.id.startsWith('b_') ? 'bot' : 'browser';
  const signOut = (): void => confirmAction({
    title: t('signOutTitle', { name: user.name, device: formatDevice(device) }), message: t(`signOutMessage.${kind}`), label: t('signOut'),
    run: () => api.delete('/v1/users/{user}/devices/{device}', { path: { user: user.id, device: device.id } }),
  });
  return (
    <>
      <Button small action="sign-out-device" onClick={signOut}>{t('signOut')}</Button>
      {kind === 'browser' && <Button small variant="danger" action="wipe" onClick={() => confirmWipe(user, device)}>{t('wipe')}</Button>}
    </>
  );
}
