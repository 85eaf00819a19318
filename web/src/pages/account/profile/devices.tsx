// The devices on which the user is signed in.

import type { VNode } from 'preact';
import { labelDevice } from '../../../lib/account/devicelabel';
import type { SignedIn } from '../../../lib/account/identity';
import { fetchNicknames, maxNicknameLength, saveNickname } from '../../../lib/account/nicknames';
import { IconButton } from '../../../ui/components/button';
import { FormDialog, openDialog } from '../../../ui/components/dialog';
import { ErrorNotice } from '../../../ui/components/feedback';
import { TextField } from '../../../ui/components/fields';
import { useForm } from '../../../ui/components/form';
import { Icon } from '../../../ui/components/icon';
import { useQuery } from '../../../ui/components/query';
import { ago } from '../../../ui/i18n';
import { t } from '../../../ui/text/account';
import type { HostProps } from '../host';
import { confirmSignOut } from '../signout';
import { ConfirmedButton, Section, useRowActions } from './parts';

/** The section of the applications lists these. */
export const isApplication = ({ id }: SignedIn): boolean => id.startsWith('di_');
export const describeDevice = ({ id, name }: SignedIn): string => labelDevice(id, name || t('account.device.unnamed'));
/** This device comes first, then the most recently used. */
const compareDevices = (a: SignedIn, b: SignedIn): number => Number(b.current) - Number(a.current) || b.seen.localeCompare(a.seen);

function NicknameDialog({ app, device, nickname }: HostProps<'account'> & { device: SignedIn; nickname: string }): VNode {
  const form = useForm({ nickname });
  return (
    <FormDialog name="nickname" title={t('account.device.rename', { name: describeDevice(device) })} submitLabel={t('account.save')}
      onSubmit={() => saveNickname(app.account, device.id, form.values.nickname)}>
      <TextField label={t('account.device.nickname')} help={t('account.device.nickname.help')} maxLength={maxNicknameLength} {...form.bind('nickname')} />
    </FormDialog>
  );
}

interface DeviceRowProps extends HostProps<'account'> {
  readonly device: SignedIn;
  /** Null if it cannot be decrypted. */
  readonly nickname: string | null | undefined;
  readonly onSignOut: () => Promise<void>;
}

function DeviceRow({ app, device, nickname, onSignOut }: DeviceRowProps): VNode {
  const name = nickname || describeDevice(device);
  return (
    <li data-device={device.id}>
      <Icon name={/iPhone|Android/.test(device.name) ? 'phone' : 'laptop'} />
      <div>
        <span class="device-name">{name}</span>
        {nickname !== undefined && <span class="help">{nickname ? describeDevice(device) : t('account.device.nickname.unreadable')}</span>}
        {device.current ? <span class="device-now">{t('account.device.this')}</span> : <span class="help">{t('account.device.seen', { when: ago(new Date(device.seen)) })}</span>}
      </div>
      <IconButton icon="edit" action="rename-device" label={t('account.device.rename', { name })}
        onClick={() => openDialog(<NicknameDialog app={app} device={device} nickname={nickname ?? ''} />)} />
      {!device.current && (
        <ConfirmedButton action="sign-out-device" label={t('account.signOut')} accessibleName={t('account.device.end', { name })}
          question={t('account.device.end.ask', { name })} confirmLabel={t('account.signOut')} onConfirm={onSignOut} />
      )}
    </li>
  );
}

export function DevicesSection({ app }: HostProps<'account' | 'notice'>): VNode {
  const { account } = app;
  const devices = useQuery(async () => (await account.do.devices()).filter((device) => !isApplication(device)).sort(compareDevices));
  const nicknames = useQuery(() => fetchNicknames(account)).data; // apart, so that a device can be signed out while the KMS is down
  const actions = useRowActions();
  const signOutDevice = (device: SignedIn): Promise<void> => actions.run(async () => {
    await account.do.signOutDevice(device.id);
    app.notice(t('account.device.ended', { name: nicknames?.get(device.id) || describeDevice(device) }));
  });
  const signOutEverywhere = (): Promise<void> => actions.run(async () => {
    if (await confirmSignOut(account)) await account.do.signOutEverywhere();
  });
  return (
    <Section title={t('account.devices')} help={t('account.devices.text')}>
      <ul class="devices">
        {devices.data?.map((device) => <DeviceRow key={device.id} app={app} device={device} nickname={nicknames?.get(device.id)} onSignOut={() => signOutDevice(device)} />)}
      </ul>
      <ErrorNotice error={actions.error ?? devices.error} />
      <div class="devices-all">
        <ConfirmedButton action="everywhere" label={t('account.everywhere')} question={t('account.everywhere.ask')} confirmLabel={t('account.everywhere.yes')} onConfirm={signOutEverywhere} />
      </div>
    </Section>
  );
}
