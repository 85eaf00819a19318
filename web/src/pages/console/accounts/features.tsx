// The feature switches of the organization, a group or a user.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { WriteAccess } from '../../../ui/components/access';
import { Card, Form, Loaded, SelectField, api, useForm, useQuery } from '../ui';
import { isAdministrator } from './names';
import { announceSaved } from './parts';

const limits = consoleText('accounts/featurelimits');
const t = consoleText('accounts/features');

type Features = Identity['Features'];
type Setting = 'inherit' | 'on' | 'off';
interface Target { readonly scope: 'organization' | 'group' | 'user'; readonly id?: string }

export const featureOrder = ['meetings', 'recording', 'captions', 'broadcasts', 'telephone', 'messaging', 'files', 'bots'];
const organizationOnly = ['whiteboard'];

function loadFeatures({ scope, id = '' }: Target): Promise<Features> {
  if (scope === 'user') return api.get('/v1/users/{user}/features', { path: { user: id } });
  return scope === 'group' ? api.get('/v1/groups/{group}/features', { path: { group: id } }) : api.get('/v1/features');
}

function saveFeatures({ scope, id = '' }: Target, body: Identity['FeatureChange']): Promise<Features> {
  if (scope === 'user') return api.put('/v1/users/{user}/features', { path: { user: id }, body });
  return scope === 'group' ? api.put('/v1/groups/{group}/features', { path: { group: id }, body }) : api.put('/v1/features', { body });
}

function FeatureForm({ target, features: { switches, effective } }: { target: Target; features: Features }): VNode {
  const isRoot = target.scope === 'organization';
  const names = [...new Set([...featureOrder, ...Object.keys(effective)])].filter((name) => name in effective && (isRoot || !organizationOnly.includes(name)));
  const toSetting = (name: string): Setting => (switches[name] === undefined && !isRoot ? 'inherit' : switches[name] ?? effective[name] ? 'on' : 'off');
  const form = useForm<Record<string, Setting>>(Object.fromEntries(names.map((name) => [name, toSetting(name)])));
  const submit = (): Promise<void> => announceSaved(saveFeatures(target, {
    switches: Object.fromEntries(Object.entries(form.values).filter(([, setting]) => setting !== 'inherit').map(([name, setting]) => [name, setting === 'on'])),
  }));
  // What would be inherited is known only while no switch is stored here.
  const describeInherited = (name: string): string => t(switches[name] !== undefined ? 'inherit' : effective[name] ? 'inheritOn' : 'inheritOff');
  return (
    <Form write onSubmit={submit}>
      <div class="switches">
        {names.map((name) => (
          <SelectField key={name} label={t.value('feature', name)} help={t.has(`help.${name}`) ? t.value('help', name) : undefined} {...form.bind(name)}
            error={switches[name] && !effective[name] ? limits('overLimit') : null}
            options={[...(isRoot ? [] : [['inherit', describeInherited(name)] as const]), ['on', t('on')], ['off', t('off')]]} />
        ))}
      </div>
    </Form>
  );
}

export function FeatureCard(target: Target): VNode {
  const query = useQuery(() => loadFeatures(target), [target.scope, target.id]);
  return (
    <WriteAccess.Provider value={isAdministrator()}>
      <Card title={t('title')} description={t(`description.${target.scope}`)}>
        <Loaded query={query}>{(features) => <FeatureForm target={target} features={features} />}</Loaded>
      </Card>
    </WriteAccess.Provider>
  );
}
