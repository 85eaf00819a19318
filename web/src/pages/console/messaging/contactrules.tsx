// The ordered rules that allow or deny contact between sets of accounts.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { accountChoices, groupChoices } from '../accounts/names';
import { Picker } from '../accounts/picker';
import type { Choice, ChoiceSource } from '../accounts/picker';
import type { MessagingAdmin } from '../api/schema';
import { language } from '../../../ui/language';
import { Badge, Button, Card, DataTable, DocumentDialog, SelectField, api, common, confirmAction, openDialog, useDocumentForm, useQuery } from '../ui';
import type { Versioned } from '../ui';
import { formatChoices } from '../ui/choices';
import { isEqual } from '../../../ui/components/draft';

const t = consoleText('messaging/policy');

type Policy = MessagingAdmin['ContactsPolicy'];
type Rule = MessagingAdmin['ContactsRule'];

export const readContacts = (): Promise<Versioned<Policy>> => api.read('/admin/v1/messaging/settings/contacts');

function saveRules({ document, version }: Versioned<Policy>, rules: readonly Rule[]): Promise<unknown> {
  return api.put('/admin/v1/messaging/settings/contacts', { body: { ...document, rules }, version });
}

async function replaceRules(shown: readonly Rule[], rules: readonly Rule[]): Promise<void> {
  const current = await readContacts();
  if (!isEqual(current.document.rules, shown)) throw new Error(t('rulesChanged'));
  await saveRules(current, rules);
}

/** Returns the position that a rule of `shown` has in `current`. A rule has no ID, so it is recognized by its content, or else by all the others. */
function locateRule(shown: readonly Rule[], index: number, current: readonly Rule[]): number {
  if (index >= shown.length) return current.length;
  if (current.length === shown.length && isEqual(current.toSpliced(index, 1), shown.toSpliced(index, 1))) return index;
  const found = current.findIndex((rule) => isEqual(rule, shown[index]));
  if (found < 0) throw new Error(t('rulesChanged'));
  return found;
}

const addKind = (kind: string, choices: readonly Choice[]): Choice[] =>
  choices.map((choice) => ({ ...choice, value: `${kind}:${choice.value}`, detail: choice.detail ?? t('group') }));
const ofKind = (kind: string, selectors: readonly string[]): string[] => selectors.filter((s) => s.startsWith(`${kind}:`)).map((s) => s.slice(kind.length + 1));
const describeEveryone = (): Choice => ({ value: '*', label: t('everyone') });
const describeOrganization = (domain: string): Choice => ({ value: `organization:${domain}`, label: t('organization', { domain }) });

const selectorChoices: ChoiceSource = {
  async search(text) {
    const lower = text.toLowerCase();
    if (text === '*') return [describeEveryone()];
    const [groups, accounts] = await Promise.all([groupChoices.search(text), accountChoices.search(text)]);
    return [
      ...(t('everyone').toLowerCase().startsWith(lower) ? [describeEveryone()] : []), ...(/^[a-z0-9-]+(\.[a-z0-9-]+)+$/.test(lower) ? [describeOrganization(lower)] : []),
      ...addKind('group', groups.slice(0, 4)), ...addKind('account', accounts),
    ];
  },
  async describe(selectors) {
    const [groups, accounts] = await Promise.all([groupChoices.describe(ofKind('group', selectors)), accountChoices.describe(ofKind('account', selectors))]);
    return [describeEveryone(), ...ofKind('organization', selectors).map(describeOrganization), ...addKind('group', groups), ...addKind('account', accounts)];
  },
};

/** An index past the end adds a rule. */
function RuleDialog({ policy, index }: { policy: Policy; index: number }): VNode {
  const side = { format: (selectors: readonly string[]) => formatChoices(selectorChoices, selectors) };
  const form = useDocumentForm({
    name: 'contact-rule', document: policy, read: readContacts, fields: { between: side, and: side },
    toValues: ({ rules }): Rule => rules[locateRule(policy.rules, index, rules)] ?? { action: 'deny', between: [], and: [] },
    async save(edit) {
      const { rules } = edit.document;
      const isAdded = !policy.rules[index] && rules.some((rule) => isEqual(rule, edit.values)); // as by a request whose response was lost
      if (!isAdded) await saveRules(edit, rules.toSpliced(locateRule(policy.rules, index, rules), 1, edit.values));
    },
  });
  return (
    <DocumentDialog form={form} title={t(policy.rules[index] ? 'editRule' : 'addRule')}>
      <SelectField label={t('action')} options={[['deny', t('action.deny')], ['allow', t('action.allow')]]} {...form.bind('action')} />
      <Picker label={t('between')} help={t('selectorHelp')} required source={selectorChoices} {...form.bind('between')} />
      <Picker label={t('and')} required source={selectorChoices} {...form.bind('and')} />
    </DocumentDialog>
  );
}

export function ContactRules({ policy }: { policy: Policy }): VNode {
  const { rules } = policy;
  const selectors = rules.flatMap((rule) => [...rule.between, ...rule.and]);
  const { data: choices } = useQuery(() => selectorChoices.describe(selectors), [selectors, language()]);
  const formatSide = (side: readonly string[]): string => side.map((selector) => choices?.find((choice) => choice.value === selector)?.label ?? selector).join(', ');
  const moveUp = (index: number): Promise<void> => replaceRules(rules, rules.toSpliced(index - 1, 2, rules[index]!, rules[index - 1]!));
  const remove = (index: number): void =>
    confirmAction({ title: t('deleteRuleTitle', { number: index + 1 }), message: t('deleteRuleMessage'), label: common('delete'), run: () => replaceRules(rules, rules.toSpliced(index, 1)) });
  const edit = (index: number): void => openDialog(<RuleDialog policy={policy} index={index} />);
  return (
    <Card title={t('rules')} description={t('rulesDescription')} actions={<Button write action="add-rule" onClick={() => edit(rules.length)}>{t('addRule')}</Button>}>
      <DataTable label={t('rules')} rows={rules.map((rule, index) => ({ ...rule, index }))} rowKey={(row) => String(row.index)} pageSize={100} empty={t('noRules')} emptyHint={t('noRulesHint')}
        columns={[
          { header: t('order'), cell: (row) => row.index + 1 },
          { header: t('action'), cell: (row) => <Badge tone={row.action === 'allow' ? 'good' : 'danger'}>{t(`action.${row.action}`)}</Badge> },
          { header: t('between'), cell: (row) => formatSide(row.between) },
          { header: t('and'), cell: (row) => formatSide(row.and) },
        ]}
        actions={({ index }) => (
          <>
            {index > 0 && <Button small write action="move-up" onClick={() => moveUp(index)}>{t('moveUp')}</Button>}
            <Button small write action="edit" onClick={() => edit(index)}>{common('edit')}</Button>
            <Button small write variant="danger" action="delete" onClick={() => remove(index)}>{common('delete')}</Button>
          </>
        )} />
    </Card>
  );
}
