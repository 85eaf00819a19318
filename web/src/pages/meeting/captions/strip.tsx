// Applies the caption preferences throughout a meeting, and says what keeps captions from appearing.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { OwnCaptions } from '../../../lib/captions/owncaptions';
import { hasLocalRecognition } from '../../../lib/captions/recognizer';
import { isAllowed } from '../../../lib/meeting/permissions';
import { preference } from '../../../lib/settings';
import { Button, IconButton } from '../../../ui/components/button';
import { Icon } from '../../../ui/components/icon';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/text/captions';
import type { ViewProps } from '../../viewprops';
import { describeConnectorProblem } from './connector';
import { findConnector } from './connectorkeeper';
import { spokenLanguage } from './preferences';

function useOwnCaptions({ app, state }: ViewProps, language: string): void {
  const maySpeak = isAllowed(state, 'microphone');
  useLayoutEffect(() => {
    if (!language || !maySpeak) return;
    const captions = new OwnCaptions(app, language, ({ code }) => {
      spokenLanguage.set('');
      app.notice(t(code === 'forbidden' ? 'captions.forbidden' : 'captions.failed'), 'warn');
    });
    return () => captions.stop();
  }, [app, language, maySpeak]);
}

function selectHint({ app, state: { people, me, role, captionsIn, own } }: ViewProps, language: string): 'captions.none' | 'captions.wanted' | 'captions.offered' | null {
  if (!captionsIn && findConnector({ people }) && isAllowed(app.state, 'subscribe')) return 'captions.offered';
  const others = people.filter(({ id }) => id !== me);
  if (others.length === 0 || others.some((p) => p.role === 'captioner')) return null;
  const canHelp = role === 'host' || (own.microphone.on && hasLocalRecognition());
  if (!language && canHelp && app.account.allows('captions') && others.some((p) => p.readsCaptions)) return 'captions.wanted';
  return captionsIn && !others.some((p) => p.captions?.length) ? 'captions.none' : null;
}

export function CaptionStrip(props: ViewProps): VNode | null {
  const { app, state } = props;
  const language = useStore(spokenLanguage);
  const [dismissed, setDismissed] = useState<readonly string[]>([]);
  useOwnCaptions(props, language);
  useLayoutEffect(() => {
    if (preference('captions') && !state.captionsIn && isAllowed(state, 'subscribe')) void app.requests.captions('*');
  }, [app]);
  useLayoutEffect(() => { // a user who turns captions off needs no offer
    if (state.captionsIn) setDismissed((hints) => [...hints, 'captions.offered']);
  }, [state.captionsIn]);
  const problem = state.captionsIn && describeConnectorProblem(state);
  if (problem) return <div class="strip" data-hint="connector"><Icon name="warning" /><span role="status">{problem}</span></div>;
  const hint = selectHint(props, language);
  if (!hint || dismissed.includes(hint)) return null;
  return (
    <div class="strip" data-hint={hint}>
      <Icon name="captions" /><span role="status">{t(hint)}</span>
      {hint === 'captions.offered'
        ? <Button small action="show-captions" onClick={() => app.requests.captions('*')}>{t('captions.show')}</Button>
        : <Button small action="set-up-captions" onClick={() => app.dialog('captions')}>{t('captions.setUp')}</Button>}
      <IconButton icon="close" label={t('captions.dismiss')} onClick={() => setDismissed([...dismissed, hint])} />
    </div>
  );
}
