// The feature switches of the organization, a group or a user.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { WriteAccess } from '../../../ui/components/access';
import { Card, DocumentForm, Loaded, SelectField, api, useDocumentForm, useQuery } from '../ui';
import type { Versioned } from '../ui';
import { isAdministrator } from './names';

const limits = consoleText('accounts/featurelimits');
const t = consoleText('accounts/features');

type Features = Identity['Features'];
type Setting = 'inherit' | 'on' | 'off';
interface Target { readonly scope: 'organization' | 'group' | 'user'; readonly id?: string }

export const featureOrder = ['meetings', 'recording', 'captions', 'broadcasts', 'telephone', 'messaging', 'files', 'bots'];
const organizationOnly = ['whiteboard'];

function readFeatures({ scope, id = '' }: Target): Promise<Versioned<Features>> {
  if (scope === 'user') return api.read('/v1/users/{user}/features', { path: { user: id } });
  return scope === 'group' ? api.read('/v1/groups/{group}/features', { path: { group: id } }) : api.read('/v1/features');
}

function saveFeatures({ scope, id = '' }: Target, body: Identity['FeatureChange'], version: string): Promise<Features> {
  if (scope === 'user') return api.put('/v1/users/{user}/features', { path: { user: id }, body, version });
  if (scope === 'group') return api.put('/v1/groups/{group}/features', { path: { group: id }, body, version });
  return api.put('/v1/features', { body, version });
}

function FeatureForm({ target, features }: { target: Target; features: Features }): VNode {
  const { switches, effective } = features;
  const isRoot = target.scope === 'organization';
  const names = [...new Set([...featureOrder, ...Object.keys(effective)])].filter((name) => name in effective && (isRoot || !organizationOnly.includes(name)));
  const toSetting = (stored: Features, name: string): Setting =>
    (stored.switches[name] === undefined && !isRoot ? 'inherit' : stored.switches[name] ?? stored.effective[name] ? 'on' : 'off');
  const form = useDocumentForm({
    name: 'features', document: features, read: () => readFeatures(target),
    toValues: (stored): Record<string, Setting> => Object.fromEntries(names.map((name) => [name, toSetting(stored, name)])),
    save({ document, changes, version }) {
      const kept = Object.entries(document.switches).filter(([name]) => !(name in changes));
      const changed = Object.entries(changes).filter(([, setting]) => setting !== 'inherit').map(([name, setting]) => [name, setting === 'on'] as const);
      return saveFeatures(target, { switches: Object.fromEntries([...kept, ...changed]) }, version);
    },
  });
  // What would be inherited is known only while no switch is stored here.
  const describeInherited = (name: string): string => t(switches[name] !== undefined ? 'inherit' : effective[name] ? 'inheritOn' : 'inheritOff');
  return (
    <DocumentForm form={form}>
      <div class="switches">
        {names.map((name) => (
          <SelectField key={name} label={t.value('feature', name)} help={t.has(`help.${name}`) ? t.value('help', name) : undefined} {...form.bind(name)}
            error={switches[name] && !effective[name] ? limits('overLimit') : null}
            options={[...(isRoot ? [] : [['inherit', describeInherited(name)] as const]), ['on', t('on')], ['off', t('off')]]} />
        ))}
      </div>
    </DocumentForm>
  );
}

export function FeatureCard(target: Target): VNode {
  const query = useQuery(() => readFeatures(target), [target.scope, target.id]);
  return (
    <WriteAccess.Provider value={isAdministrator()}>
      <Card title={t('title')} description={t(`description.${target.scope}`)}>
        <Loaded query={query}>{({ document }) => <FeatureForm target={target} features={document} />}</Loaded>
      </Card>
    </WriteAccess.Provider>
  );
}
