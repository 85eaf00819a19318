// The devices on which the user is signed in.

import type { VNode } from 'preact';
import type { SignedIn } from '../../../lib/account/identity';
import { Button } from '../../../ui/components/button';
import { ErrorNotice } from '../../../ui/components/feedback';
import { Icon } from '../../../ui/components/icon';
import { useQuery } from '../../../ui/components/query';
import { ago } from '../../../ui/i18n';
import { t } from '../../../ui/text/account';
import type { HostProps } from '../host';
import { confirmSignOut } from '../signout';
import { ConfirmedButton, Section, useRowActions } from './parts';

/** The section of the applications lists these. */
const isApplication = ({ id }: SignedIn): boolean => id.startsWith('di_');
const describeDevice = ({ name }: SignedIn): string => name || t('account.device.unnamed');
/** This device comes first, then the most recently used. */
const compareDevices = (a: SignedIn, b: SignedIn): number => Number(b.current) - Number(a.current) || b.seen.localeCompare(a.seen);

function DeviceRow({ device, onSignOut }: { device: SignedIn; onSignOut: () => Promise<void> }): VNode {
  const name = describeDevice(device);
  return (
    <li data-device={device.id}>
      <Icon name={/iPhone|Android/.test(name) ? 'phone' : 'laptop'} />
      <div>
        <span class="device-name">{name}</span>
        {device.current ? <span class="device-now">{t('account.device.this')}</span> : <span class="help">{t('account.device.seen', { when: ago(new Date(device.seen)) })}</span>}
      </div>
      {!device.current && <Button small action="sign-out-device" aria-label={t('account.device.end', { name })} onClick={onSignOut}>{t('account.signOut')}</Button>}
    </li>
  );
}

export function DevicesSection({ app }: HostProps<'account' | 'notice'>): VNode {
  const { account } = app;
  const devices = useQuery(async () => (await account.do.devices()).filter((device) => !isApplication(device)).sort(compareDevices));
  const actions = useRowActions();
  const signOutDevice = (device: SignedIn): Promise<void> => actions.run(async () => {
    await account.do.signOutDevice(device.id);
    app.notice(t('account.device.ended', { name: describeDevice(device) }));
  });
  const signOutEverywhere = (): Promise<void> => actions.run(async () => {
    if (await confirmSignOut(account)) await account.do.signOutEverywhere();
  });
  return (
    <Section title={t('account.devices')} help={t('account.devices.text')}>
      <ul class="devices">{devices.data?.map((device) => <DeviceRow key={device.id} device={device} onSignOut={() => signOutDevice(device)} />)}</ul>
      <ErrorNotice error={actions.error ?? devices.error} />
      <div class="devices-all">
        <ConfirmedButton action="everywhere" label={t('account.everywhere')} question={t('account.everywhere.ask')} confirmLabel={t('account.everywhere.yes')} onConfirm={signOutEverywhere} />
      </div>
    </Section>
  );
}
