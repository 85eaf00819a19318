// What helps an administrator with a provider: the steps at its vendor, and its recent problems.

import type { VNode } from 'preact';
import { useLanguage } from '../../../ui/language';
import { consoleText } from '../../../ui/text/console';
import type { Identity } from '../api/schema';
import { Badge, Card, Loaded, api, formatDateTime, useQuery } from '../ui';
import './providerhelp.css';

const t = consoleText('authentication/providers');

export type Preset = Identity['ProviderPreset'];

/** Returns the presets of a provider's protocol. */
export function usePresets({ origins, saml }: Identity['ProviderSettings']): readonly Preset[] {
  const query = { origins: saml?.consumerBase ? [saml.consumerBase] : origins, language: useLanguage() === 'ja' ? 'ja' : 'en' } as const;
  const { data } = useQuery(() => api.get('/v1/provider-presets', { query }), [JSON.stringify(query)]);
  return data?.presets.filter(({ protocol }) => protocol === (saml ? 'saml' : 'oidc')) ?? [];
}

export function PresetSteps({ preset }: { preset: Preset }): VNode {
  const markUrls = (step: string) => step.split(/(https:\/\/\S+)/).map((part, index) => (index % 2 ? <code key={part}>{part}</code> : part));
  return (
    <div class="field">
      <strong>{t('steps', { name: preset.name })}</strong>
      <ol class="provider-steps">{preset.steps.map((step) => <li key={step}>{markUrls(step)}</li>)}</ol>
    </div>
  );
}

/** The texts of the problems come from the identity service, in English. */
export function ProviderProblems({ id }: { id: string }): VNode {
  const query = useQuery(() => api.get('/v1/providers/{provider}/problems', { path: { provider: id } }), [id]);
  return (
    <Card title={t('problems')} description={t('problemsDescription')}>
      <Loaded query={query}>{({ problems }) => (problems.length === 0 ? <p class="help">{t('noProblems')}</p> : (
        <ul class="findings">
          {problems.map(({ at, refused, cause, detail, remedy }, index) => (
            <li key={index}>
              <Badge tone={refused ? 'danger' : 'warning'}>{t(refused ? 'refused' : 'accepted')}</Badge>
              <div>
                <strong lang="en">{cause}</strong>
                <p lang="en">{detail}</p>
                <p class="help" lang="en">{remedy}</p>
                <time class="help" dateTime={at}>{formatDateTime(at)}</time>
              </div>
            </li>
          ))}
        </ul>
      ))}</Loaded>
    </Card>
  );
}
