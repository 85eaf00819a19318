import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { accountChoices } from '../accounts/names';
import { Picker } from '../accounts/picker';
import type { ChoiceSource } from '../accounts/picker';
import type { Sip } from '../api/schema';
import { Checkbox, DocumentDialog, NumberField, SelectField, TextField, api, showSecret, useDocumentForm } from '../ui';
import { formatChoices } from '../ui/choices';
import { omitEmpty } from './fields';

const t = consoleText('telephony/accounts');
const shared = consoleText('telephony/trunks');

/** Users by ID. With an admin token, which cannot search them, the ID is typed. */
export const userChoices: ChoiceSource = {
  async search(text) {
    if (/^u_[a-z0-9]{16}$/.test(text)) return [(await accountChoices.describe([text]))[0] ?? { value: text, label: text }];
    return (await accountChoices.search(text)).map((choice) => ({ ...choice, value: choice.value.replace(/@.*/, '') }));
  },
  describe: (ids) => accountChoices.describe(ids),
};

export const formatUser = (user: string): Promise<string> => formatChoices(userChoices, user ? [user] : []);

/** Returns 96 random bits in characters that every phone accepts. */
const generatePassword = (): string => Array.from(crypto.getRandomValues(new Uint8Array(12)), (byte) => byte.toString(16).padStart(2, '0')).join('');

export function AccountDialog({ account = {} }: { account?: Sip['Account'] }): VNode {
  const isNew = !account.username;
  const form = useDocumentForm({
    name: 'sip-account', document: account, fields: { user: { format: formatUser } },
    read: isNew ? undefined : () => api.read('/admin/v1/sip/accounts/{name}', { path: { name: account.username ?? '' } }),
    toValues: ({ userState: _state, ...stored }) => ({
      username: '', password: '', displayName: '', language: '' as const, srtp: 'required' as const, user: '', maxCalls: 0,
      requireTls: isNew, allowMd5: false, video: false, disabled: false, ...stored,
    }),
    async save({ values, version }) {
      const { username: name, password } = values;
      if (isNew && (await api.get('/admin/v1/sip/accounts')).accounts.some(({ username }) => username === name)) throw new Error(shared('exists', { name }));
      const generated = isNew && !password ? generatePassword() : '';
      await api.put('/admin/v1/sip/accounts/{name}', { path: { name }, body: omitEmpty({ ...values, password: password || generated }), version, create: isNew });
      if (generated) showSecret(t('passwordTitle', { name }), generated, t('passwordMessage', { name }));
    },
  });
  const { username: name, user } = form.values;
  return (
    <DocumentDialog form={form} wide title={isNew ? t('add') : t('edit', { name })}>
      <div class="fields">
        {isNew && <TextField label={shared('username')} help={t('usernameHelp')} required pattern={String.raw`[\w.+~\-]+`} {...form.bind('username')} />}
        <TextField label={shared('password')} help={t(isNew ? 'newPasswordHelp' : 'passwordHelp')} type="password" autocomplete="new-password" {...form.bind('password')} />
        <TextField label={t('displayName')} help={t('displayNameHelp')} {...form.bind('displayName')} />
      </div>
      <Picker label={t('user')} help={t('userHelp')} name="user" source={userChoices} value={user ? [user] : []}
        onChange={(users) => form.bind('user').onChange(users.at(-1) ?? '')} />
      <div class="fields">
        <SelectField label={shared('srtp')} options={(['required', 'preferred', 'optional'] as const).map((value) => [value, t(`srtp.${value}`)])} {...form.bind('srtp')} />
        <SelectField label={shared('language')} options={[['', shared('default')], ['en', shared('language.en')], ['ja', shared('language.ja')]]} {...form.bind('language')} />
        <NumberField label={shared('maxCalls')} help={shared('unlimited')} {...form.bind('maxCalls')} />
      </div>
      <Checkbox label={t('requireTls')} {...form.bind('requireTls')} />
      <Checkbox label={t('allowMd5')} help={t('allowMd5Help')} {...form.bind('allowMd5')} />
      <Checkbox label={t('video')} help={t('videoHelp')} {...form.bind('video')} />
      <Checkbox label={t('disable')} help={isNew ? undefined : t('disableHelp')} {...form.bind('disabled')} />
    </DocumentDialog>
  );
}
