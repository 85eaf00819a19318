// The dialogs that create and change an incoming webhook or a mail address.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { Dialog, FormDialog } from '../../../ui/components/dialog';
import { TextArea } from '../../../ui/components/extrafields';
import { Notice } from '../../../ui/components/feedback';
import { TextField } from '../../../ui/components/fields';
import { t } from '../../../ui/text/incoming';
import { useMessaging } from '../context';
import { parseSenders } from './address';

const maxNameLength = 64;

interface NameProps {
  readonly title: string;
  readonly submitLabel: string;
  readonly initial?: string;
  onSubmit(name: string): Promise<unknown>;
}

export function NameDialog({ title, submitLabel, initial = '', onSubmit }: NameProps): VNode {
  const [name, setName] = useState(initial);
  return (
    <FormDialog name="webhook-name" title={title} submitLabel={submitLabel} submit={{ action: 'confirm' }} onSubmit={() => onSubmit(name.trim())}>
      <TextField id="webhook-name" label={t('name')} maxLength={maxNameLength} pattern=".*\S.*" required value={name} onChange={setName} />
      <p class="help">{t('name.help')}</p>
    </FormDialog>
  );
}

interface MailProps extends Pick<NameProps, 'title' | 'submitLabel'> {
  readonly initial?: { readonly name: string; readonly senders?: string };
  onSubmit(fields: { name: string; senders: string }): Promise<unknown>;
}

export function MailDialog({ title, submitLabel, initial, onSubmit }: MailProps): VNode {
  const [name, setName] = useState(initial?.name ?? '');
  const [typed, setTyped] = useState(initial?.senders?.replaceAll(' ', '\n') ?? '');
  const { senders, refused } = parseSenders(typed);
  useLayoutEffect(() => {
    const problem = refused ? t('senders.refused', { entry: refused }) : senders ? '' : t('senders.empty');
    document.querySelector<HTMLTextAreaElement>('#address-senders')?.setCustomValidity(problem);
  }, [senders, refused]);
  return (
    <FormDialog name="mail-address" title={title} submitLabel={submitLabel} submit={{ action: 'confirm' }} onSubmit={() => onSubmit({ name: name.trim(), senders })}>
      <TextField id="address-name" label={t('name')} help={t('name.help')} maxLength={maxNameLength} pattern=".*\S.*" required value={name} onChange={setName} />
      <TextArea id="address-senders" label={t('senders')} help={t('senders.help')} autocapitalize="none" required value={typed} onChange={setTyped} />
    </FormDialog>
  );
}

export function SecretDialog({ kind, value }: { kind: 'url' | 'address'; value: string }): VNode {
  const { app } = useMessaging();
  return (
    <Dialog name="webhook-url" title={t(kind)} lightDismiss={false} initialFocus={['[data-action="copy"]']}>
      <div class="stack">
        <p>{t(`${kind}.help`)}</p>
        <code class="webhook-url">{value}</code>
        <div><Button action="copy" onClick={() => void app.copy(value, t(`${kind}.copied`))}>{t(`${kind}.copy`)}</Button></div>
        <Notice tone="warning">{t(`${kind}.once`)}</Notice>
      </div>
    </Dialog>
  );
}
