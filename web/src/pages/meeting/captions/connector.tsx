// The controls and the state of the captions connector (docs/operate/captions-connector.md).

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { failureOf } from '../../../lib/api';
import { memberOf } from '../../../lib/e2ee/status';
import type { State } from '../../../lib/meeting/state';
import type { Participant } from '../../../lib/wire';
import { SelectField } from '../../../ui/components/fields';
import { Form } from '../../../ui/components/form';
import { useQuery } from '../../../ui/components/query';
import { languageName } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { language as readInterfaceLanguage } from '../../../ui/language';
import { t } from '../../../ui/text/captionsconnector';
import { TranslatedError } from '../../../ui/translatederror';
import type { ViewProps } from '../../viewprops';
import { ConnectorKeeper, findConnector } from './connectorkeeper';

let keeper: ConnectorKeeper | undefined; // outlives the dialog
const getKeeper = (app: ViewProps['app']): ConnectorKeeper => (keeper ??= new ConnectorKeeper(app, () => app.notice(t('lost'), 'warn')));

/** Returns why the connector's captions are late or missing, if they are. */
export function describeConnectorProblem(state: State): Text | undefined {
  const connector = findConnector(state);
  if (connector?.connected === false) return t('interrupted');
  if (connector && state.encryption.mode === 'encrypted' && !memberOf(state.encryption, connector.id)) return t('starting');
  return connector?.recognizer ? t(connector.recognizer === 'slow' ? 'slow' : 'unavailable') : undefined;
}

export function ConnectorControls(props: ViewProps): VNode | null {
  const connector = findConnector(props.state);
  if (connector) return <RunningConnector {...props} connector={connector} />;
  const { role, breakout, encryption } = props.state;
  return role === 'host' && breakout === '' && encryption.pin !== 'zero-trust' ? <StartForm {...props} /> : null;
}

function RunningConnector({ app, state, connector }: ViewProps & { connector: Participant }): VNode {
  const server = memberOf(state.encryption, connector.id)?.connector?.destination;
  const problem = describeConnectorProblem(state);
  const status = (
    <>
      <p class="help">{server ? t('runningAt', { server }) : t('running')}</p>
      <p class="help warn" role="status" hidden={!problem}>{problem}</p>
    </>
  );
  return (
    <section class="caption-settings" data-captioner="running">
      <h3>{t('title')}</h3>
      {state.role === 'host' ? <Form onSubmit={() => getKeeper(app).stopConnector(connector.id)} submitLabel={t('stop')} submit={{ action: 'stop-captioner' }}>{status}</Form> : status}
    </section>
  );
}

function StartForm({ app, state }: ViewProps): VNode | null {
  const { languages = [], server = '' } = useQuery(() => app.room.ask('captioner.query', {}), [state.me]).data ?? {};
  const [chosen, setChosen] = useState<string>();
  const language = chosen ?? languages.find((tag) => tag.split('-')[0] === readInterfaceLanguage()) ?? languages[0];
  if (language === undefined) return null;
  const startConnector = async (): Promise<void> => {
    await getKeeper(app).startConnector(language).catch((e: unknown) => {
      throw failureOf(e).code === 'unavailable' ? new TranslatedError(t('busy')) : e;
    });
    if (app.state.captionsIn === '') await app.requests.captions('*');
  };
  return (
    <section class="caption-settings" data-captioner="offered">
      <h3>{t('title')}</h3>
      <Form onSubmit={startConnector} submitLabel={t('start')} submit={{ action: 'start-captioner' }}>
        <p class="help">{t('help', { server })}</p>
        <SelectField
          id="captioner-language" name="language" label={t('language')} value={language} onChange={setChosen}
          options={languages.map((tag) => [tag, tag === 'und' ? t('detect') : languageName(tag)])}
        />
      </Form>
    </section>
  );
}
