import type { VNode } from 'preact';
import { isAllowed } from '../../../lib/meeting/permissions';
import { Dialog } from '../../../ui/components/dialog';
import { Checkbox, SelectField } from '../../../ui/components/fields';
import { useStore } from '../../../ui/hooks';
import { languageName } from '../../../ui/i18n';
import { t } from '../../../ui/text/captions';
import type { ViewProps } from '../../viewprops';
import { ConnectorControls } from './connector';
import { announceCaptions, captionSize } from './preferences';
import { SpeechSettings } from './speechsettings';

export function CaptionsDialog(props: ViewProps): VNode {
  const { app, state } = props;
  return (
    <Dialog name="captions" title={t('captions.settings')} onClose={() => app.dialog('')}>
      {isAllowed(state, 'subscribe') && <DisplaySettings {...props} />}
      <ConnectorControls {...props} />
      {isAllowed(state, 'microphone') && <SpeechSettings {...props} />}
    </Dialog>
  );
}

function DisplaySettings({ app, state: { people, captionsIn } }: ViewProps): VNode {
  const [size, announce] = [useStore(captionSize), useStore(announceCaptions)];
  const languages = [...new Set([captionsIn, ...people.flatMap((p) => p.captions ?? [])])].filter((tag) => !['', '*', 'und'].includes(tag)).sort();
  return (
    <div class="caption-settings">
      <SelectField label={t('captions.show')} name="shown" value={captionsIn} onChange={(language) => void app.requests.captions(language)}
        options={[['', t('settings.off')], ['*', t('captions.all')], ...languages.map((tag) => [tag, languageName(tag)] as const)]} />
      <Checkbox label={t('captions.large')} name="large" value={size === 'large'} onChange={(on) => captionSize.set(on ? 'large' : '')} />
      <Checkbox label={t('captions.announce')} name="announce" value={announce !== ''} onChange={(on) => announceCaptions.set(on ? 'on' : '')} />
    </div>
  );
}
