// The step of the setup guide that turns on encrypted recording and search.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { canChangeSettings } from '../../../lib/adminconsole';
import { consoleText } from '../../../ui/text/console';
import type { KmsState } from '../keys/commands';
import { OfficerDialog, useKmsState } from '../keys/officer';
import { account, hasFeature } from '../session';
import { Badge, Button, Card, Checkbox, CopyValue, ErrorNotice, FormDialog, Loaded, Notice, TextField, openDialog, pageLink, saveFile, showToast, useAction, useForm } from '../ui';
import { enableFeatures, generateCredential, listInterrupted, quickFeatures } from './quickstart';
import type { QuickFeature } from './quickstart';

const t = consoleText('appliance/setup');

const listOffered = (): QuickFeature[] => quickFeatures.filter(({ name }) => name !== 'search' || hasFeature('messaging'));

function EnableDialog({ credential }: { credential: string }): VNode {
  const form = useForm({ code: '', recording: true, search: true, saved: false });
  const submit = async (): Promise<void> => {
    await enableFeatures(listOffered().filter(({ name }) => form.values[name]), credential, form.values.code);
    showToast(t('enabled'));
  };
  return (
    <FormDialog title={t('features')} submitLabel={t('enable')} onSubmit={submit}>
      <TextField label={t('code')} help={t('codeHelp')} required maxLength={64} spellcheck={false} {...form.bind('code')} />
      {listOffered().map(({ name }) => <Checkbox key={name} label={t(`feature.${name}`)} help={t(`help.${name}`)} {...form.bind(name)} />)}
      <Notice tone="warning" title={t('credential')}>{t('credentialHelp')}</Notice>
      <CopyValue value={credential} />
      <div><Button small action="save-credential" onClick={() => saveFile('administrator.officer', new Blob([`${credential}\n`], { type: 'application/octet-stream' }))}>{t('download')}</Button></div>
      <Checkbox label={t('saved')} required {...form.bind('saved')} />
    </FormDialog>
  );
}

/** Does the remaining steps for the single officer, as after a failed first attempt. */
function ResumeDialog({ features }: { features: readonly QuickFeature[] }): VNode {
  const form = useForm({ recording: true, search: true });
  const submit = async (credential: string): Promise<void> => {
    await enableFeatures(features.filter(({ name }) => form.values[name]), credential);
    showToast(t('enabled'));
  };
  return (
    <OfficerDialog title={t('features')} submitLabel={t('enable')} onSubmit={submit}>
      {features.map(({ name }) => <Checkbox key={name} label={t(`feature.${name}`)} help={t(`help.${name}`)} {...form.bind(name)} />)}
    </OfficerDialog>
  );
}

function readStatus(state: KmsState, { feature, type }: QuickFeature): 'on' | 'off' | 'unapproved' {
  const isApproved = state.consents?.includes(type) && state.services?.some((service) => service.type === type && service.agreed);
  return !hasFeature(feature) ? 'off' : isApproved ? 'on' : 'unapproved';
}

/** Continues by itself after a reload, and otherwise offers to turn on the rest. */
function RemainingSteps({ state }: { state: KmsState }): VNode | null {
  const { busy, error, run } = useAction();
  useLayoutEffect(() => {
    const features = listInterrupted(state);
    if (features.length > 0) void run(() => enableFeatures(features).then(() => showToast(t('enabled'))));
  }, [state]);
  if (busy) return <p class="row" role="status"><span class="spinner" />{t('enabling')}</p>;
  const remaining = listOffered().filter((feature) => readStatus(state, feature) !== 'on');
  if (remaining.length === 0 || !state.singleAdministrator || !canChangeSettings(account)) return null;
  return (
    <>
      <ErrorNotice error={error} />
      <div><Button action="resume-features" onClick={() => openDialog(<ResumeDialog features={remaining} />)}>{t('enable')}</Button></div>
    </>
  );
}

function FeatureLink({ state, ...feature }: QuickFeature & { state: KmsState }): VNode {
  const [{ name }, status] = [feature, readStatus(state, feature)];
  return (
    <div class="row" data-feature={name}>
      <a href={pageLink(`settings-${name}`)}>{t(`feature.${name}`)}</a>
      <Badge tone={status === 'on' ? 'good' : 'neutral'}>{t(`state.${status}`)}</Badge>
    </div>
  );
}

export function FeatureStep(): VNode {
  const query = useKmsState();
  const [credential] = useState(generateCredential); // a saved copy stays valid if the dialog is opened again
  return (
    <Card title={t('features')} description={t('featuresText')}>
      <Loaded query={query}>{(state) => (state.acceptsSetupCode && canChangeSettings(account)
        ? <div><Button variant="primary" action="enable-features" onClick={() => openDialog(<EnableDialog credential={credential} />)}>{t('enable')}</Button></div>
        : <>{listOffered().map((feature) => <FeatureLink key={feature.name} state={state} {...feature} />)}<RemainingSteps state={state} /></>
      )}</Loaded>
    </Card>
  );
}
