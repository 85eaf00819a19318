import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { CheckboxGroup, Notice, TextArea } from '../ui';
import { defineFeaturePage, defineField, t } from './feature';
import type { ListProps } from './field';

function Destinations({ name, label, help, value, choices, onChange }: ListProps): VNode {
  const [offered] = useState(() => [...new Set([...choices, ...value.filter((to) => to.startsWith('/'))])]);
  const directories = value.filter((to) => offered.includes(to));
  const buckets = value.filter((to) => !offered.includes(to));
  return (
    <div class="stack">
      <CheckboxGroup<string> name={name} label={label} help={help} options={offered.map((to) => [to, to])} value={directories}
        onChange={(next) => onChange([...next, ...buckets])} />
      <TextArea name="buckets" label={t('buckets')} help={t('bucketsHint')} monospace rows={2} value={buckets.join('\n')}
        onChange={(text) => onChange([...directories, ...text.split('\n')])} />
    </div>
  );
}

export default defineFeaturePage({
  id: 'settings-backups', name: 'backups', section: 'backups', order: 20,
  listFields: () => [
    defineField('backup.to', { list: Destinations }), defineField('backup.bucket_credentials'), defineField('backup.recordings'),
    defineField('backup.every_hours'), defineField('backup.full_hours'), defineField('backup.keep_days'),
  ],
  above: ({ hasBackupKeys }) => !hasBackupKeys && <Notice tone="warning" title={t('noKeys')}>{t('noKeysHint')}</Notice>,
});
