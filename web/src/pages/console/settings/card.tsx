// A form for configuration keys that the console can store.

import './settings.css';
import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { ApiError, Button, Card, DocumentForm, Loaded, Notice, api, confirmSave, formatNumber, ignoreDeclined, showToast, useDocumentForm, useQuery } from '../ui';
import { Problem, SettingControl } from './field';
import type { SettingField } from './field';
import { describeProblem } from './problems';
import { changeSettings, loadSettings } from './store';
import type { SettingList, Values } from './store';

const t = consoleText('settings/card');

interface Props {
  readonly title: string;
  readonly description?: string;
  readonly fields: readonly SettingField[];
  /** Content above the card that depends on the stored values. */
  readonly above?: (list: SettingList) => ComponentChildren;
}

/** Stores values, asks before a restart, and reports whether every node has applied them. */
type Apply = (list: SettingList, values: Values, version: string) => Promise<boolean>;

const describeApplied = (applied: boolean): string => t(applied ? 'applied' : 'stored');

function NodeNotices({ list: { nodes, unreachable }, onRetry }: { list: SettingList; onRetry: () => Promise<void> }): VNode {
  return (
    <>
      {nodes.filter(({ state }) => state === 'failed').map(({ node, problems }) => (
        <Notice key={node} tone="danger" title={t('failed', { node })}>
          {problems.map(({ key, message }, index) => <span key={index}>{key && `${key}: `}<Problem message={message} /></span>)}
          <span><Button write small action="apply-again" onClick={onRetry}>{t('applyAgain')}</Button></span>
        </Notice>
      ))}
      {unreachable.length > 0 && <Notice tone="warning">{t('unreachable', { nodes: unreachable.join(', ') })}</Notice>}
    </>
  );
}

function describeDeletion({ key, days, count }: Admin['Deletion']): VNode {
  const values = { items: t.value('items', key), days: formatNumber(days), count: count < 0 ? t('deletion.unknown') : formatNumber(count) };
  return <p key={key}><strong>{t(days === 0 ? 'deletion.all' : days === 1 ? 'deletion.day' : 'deletion.days', values)}</strong><br />{t.value('effect', key)}</p>;
}

function trimValue(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(trimValue).filter(Boolean);
  return typeof value === 'string' ? value.trim() : value;
}

function SettingsForm({ title, description, fields, list, saving, apply }: Props & { list: SettingList; saving: boolean; apply: Apply }): VNode {
  const [errors, setErrors] = useState<ApiError['fields']>([]);
  const explainRefusal = (error: unknown): never => {
    if (!(error instanceof ApiError) || error.code !== 'invalid_settings') throw error;
    setErrors(error.fields);
    const elsewhere = error.fields.filter(({ location }) => !fields.some(({ key }) => key === location));
    throw new Error([t('invalid'), ...elsewhere.map(({ message }) => describeProblem(message ?? ''))].join(' '), { cause: error });
  };
  const form = useDocumentForm({
    name: 'settings', document: list, read: () => api.read('/admin/v1/settings'), describeSaved: describeApplied,
    toValues: ({ settings }): Values => Object.fromEntries(settings.filter(({ key }) => fields.some((field) => field.key === key)).map(({ key, value }) => [key, value])),
    fields: Object.fromEntries(fields.map(({ key, label, unit }) => [key, { label, format: unit ? (value: unknown) => formatNumber(Number(value) / unit, 2) : undefined }])),
    async save({ document, changes, version }) {
      setErrors([]);
      const values = Object.fromEntries(Object.entries(changes).map(([key, value]) => [key, trimValue(value)]));
      const run = (): Promise<boolean> => apply(document, values, version).catch(explainRefusal);
      if (!Object.keys(values).some((key) => key.endsWith('keep_days'))) return run();
      const { deletions } = await api.post('/admin/v1/settings/preview', { body: { values } });
      if (deletions.length === 0) return run();
      return confirmSave({ name: 'deletion', title: t('deletion.title'), message: deletions.map(describeDeletion), label: t('deletion.confirm'), run });
    },
  });
  const renderField = (field: SettingField): VNode | undefined => {
    const setting = list.settings.find(({ key }) => key === field.key);
    return setting && (
      <SettingControl key={field.key} field={field} setting={setting} file={list.file} value={form.values[field.key]}
        errors={errors.filter(({ location }) => location === field.key).map(({ message }) => message ?? '')} onChange={(value) => form.set({ [field.key]: value })} />
    );
  };
  return (
    <Card title={title} description={description}>
      <DocumentForm form={form} data-form="settings" submitLabel={t('save')}
        footer={<p class="help" role="status">{(saving || list.nodes.some(({ state }) => state === 'applying')) && t('applying')}</p>}>
        <div class="settings-fields">{fields.map(renderField)}</div>
      </DocumentForm>
    </Card>
  );
}

export function SettingsCard(props: Props): VNode {
  const [saving, setSaving] = useState(false);
  const query = useQuery(loadSettings, [], saving ? 1000 : 10_000);
  const apply: Apply = (list, values, version) => {
    const change = (restart: boolean): Promise<boolean> => {
      setSaving(true);
      return changeSettings(list, values, restart, version).finally(() => setSaving(false));
    };
    return change(false).catch((error: unknown) => {
      if (!(error instanceof ApiError) || error.code !== 'restart_required') throw error;
      const message = <><p>{t(list.nodes.length > 1 ? 'restart.cluster' : 'restart.single')}</p><p class="help" lang="en">{error.message}</p></>;
      return confirmSave({ name: 'restart', title: t('restart.title'), message, label: t('restart.confirm'), run: () => change(true) });
    });
  };
  return (
    <Loaded query={saving ? { ...query, error: undefined } : query}>{(list) => (
      <>
        <NodeNotices list={list} onRetry={() => apply(list, {}, '').then((applied) => showToast(describeApplied(applied)), ignoreDeclined)} />
        {!saving && props.above?.(list)}
        <SettingsForm {...props} {...{ list, saving, apply }} />
      </>
    )}</Loaded>
  );
}
