// The settings page of one feature.

import type { ComponentChildren, VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { unlessEdge } from '../page';
import type { Page } from '../page';
import { PageHeader, definePage } from '../ui';
import { SettingsCard } from './card';
import type { SettingField } from './field';
import { settingsAccess } from './store';
import type { SettingList } from './store';

export const t = consoleText('settings/features');

type LabeledKey<Text> = Text extends `label.${infer Key}` ? Key : never;

/** Returns a field with the label and the hint of its key. */
export function defineField(key: LabeledKey<Parameters<typeof t>[0]>, more: Partial<SettingField> = {}): SettingField {
  return { key, label: t(`label.${key}`), hint: t.has(`hint.${key}`) ? t.value('hint', key) : undefined, ...more };
}

interface Feature extends Pick<Page, 'id' | 'section' | 'order' | 'feature'> {
  readonly name: 'search' | 'inbound' | 'recording' | 'sip' | 'turn' | 'streaming' | 'captions' | 'backups';
  readonly listFields: () => readonly SettingField[];
  readonly above?: (list: SettingList) => ComponentChildren;
}

export function defineFeaturePage({ name, listFields, above, ...placement }: Feature): Page {
  const title = (): string => t(`title.${name}`);
  const component = (): VNode => (
    <>
      <PageHeader title={title()} description={t(`description.${name}`)} />
      <SettingsCard title={t('settings')} description={t('effect')} fields={listFields()} above={above} />
    </>
  );
  return definePage({ ...placement, title, component, access: name === 'turn' ? settingsAccess : unlessEdge(settingsAccess) });
}
