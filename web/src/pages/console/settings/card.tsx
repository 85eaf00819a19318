// A form for configuration keys that the console can store.

import './settings.css';
import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import type { Admin } from '../api/schema';
import { ApiError, Button, Card, Form, Loaded, Notice, api, confirmAction, formatNumber, showToast, useQuery } from '../ui';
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

export function SettingsCard({ title, description, fields, above }: Props): VNode {
  const [edits, setEdits] = useState<Values>({});
  const [errors, setErrors] = useState<ApiError['fields']>([]);
  const [saving, setSaving] = useState(false);
  const query = useQuery(loadSettings, [], saving ? 1000 : 10_000);

  const save = async (list: SettingList, values: Values, restart = false): Promise<void> => {
    setSaving(true);
    setErrors([]);
    try {
      showToast(t(await changeSettings(list, values, restart) ? 'applied' : 'stored'));
      // What was typed in the meantime stays.
      if (Object.keys(values).length > 0) setEdits((now) => Object.fromEntries(Object.entries(now).filter(([key, value]) => value !== edits[key])));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (error.code === 'restart_required') {
        const message = <><p>{t(list.nodes.length > 1 ? 'restart.cluster' : 'restart.single')}</p><p class="help" lang="en">{error.message}</p></>;
        return confirmAction({ name: 'restart', title: t('restart.title'), message, label: t('restart.confirm'), run: () => save(list, values, true) });
      }
      if (error.code !== 'invalid_settings') throw error;
      setErrors(error.fields);
      const elsewhere = error.fields.filter(({ location }) => !fields.some(({ key }) => key === location));
      throw new Error([t('invalid'), ...elsewhere.map(({ message }) => describeProblem(message ?? ''))].join(' '), { cause: error });
    } finally {
      setSaving(false);
    }
  };
  const submit = async (list: SettingList): Promise<void> => {
    const values = Object.fromEntries(Object.entries(edits).map(([key, value]) => [key, trimValue(value)]));
    const run = (): Promise<void> => save(list, values);
    if (!Object.keys(values).some((key) => key.endsWith('keep_days'))) return run();
    const { deletions } = await api.post('/admin/v1/settings/preview', { body: { values } });
    if (deletions.length === 0) return run();
    return confirmAction({ name: 'deletion', title: t('deletion.title'), message: deletions.map(describeDeletion), label: t('deletion.confirm'), run });
  };
  const renderField = (list: SettingList, field: SettingField): VNode | undefined => {
    const setting = list.settings.find(({ key }) => key === field.key);
    return setting && (
      <SettingControl key={field.key} field={field} setting={setting} file={list.file} value={edits[field.key] ?? setting.value}
        errors={errors.filter(({ location }) => location === field.key).map(({ message }) => message ?? '')}
        onChange={(value) => setEdits((previous) => ({ ...previous, [field.key]: value }))} />
    );
  };

  return (
    <Loaded query={saving ? { ...query, error: undefined } : query}>{(list) => (
      <>
        <NodeNotices list={list} onRetry={() => save(list, {})} />
        {!saving && above?.(list)}
        <Card title={title} description={description}>
          <Form write data-form="settings" onSubmit={() => submit(list)} submitLabel={t('save')}
            footer={<p class="help" role="status">{(saving || list.nodes.some(({ state }) => state === 'applying')) && t('applying')}</p>}>
            <div class="settings-fields">{fields.map((field) => renderField(list, field))}</div>
          </Form>
        </Card>
      </>
    )}</Loaded>
  );
}
