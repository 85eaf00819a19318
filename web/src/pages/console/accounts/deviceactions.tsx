import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { account } from '../session';
import { Badge, Button, api, confirmAction } from '../ui';

const t = consoleText('accounts/devices');

/** Without `device`, it wipes all devices of the user. `name` is that of the device or of the user. */
export function confirmWipe(user: string, name: string, device?: string): void {
  confirmAction({
    title: t(device ? 'wipeTitle' : 'wipeAllTitle', { name }), message: t('wipeMessage'), label: t('wipe'), done: t('wipeRequested'),
    run: () => api.post('/v1/users/{user}/wipes', { path: { user }, body: { device } }),
  });
}

export function DeviceActions({ user, device: { id, name } }: { user: string; device: Identity['Named'] }): VNode {
  if (id === account.state.device) return <Badge tone="good">{t('thisDevice')}</Badge>;
  const signOut = (): void => confirmAction({
    title: t('signOutTitle', { name: name || id }), message: t('signOutMessage'), label: t('signOut'),
    run: () => api.delete('/v1/users/{user}/devices/{device}', { path: { user, device: id } }),
  });
  return (
    <>
      <Button small action="sign-out-device" onClick={signOut}>{t('signOut')}</Button>
      <Button small variant="danger" action="wipe" onClick={() => confirmWipe(user, name || id, id)}>{t('wipe')}</Button>
    </>
  );
}
