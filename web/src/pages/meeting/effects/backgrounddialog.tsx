// Selects the camera's background, with a preview of the result.

import './background.css';
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { convertBackground, listBackgrounds } from '../../../lib/blur/backgrounds';
import { remember } from '../../../lib/settings';
import { Button } from '../../../ui/components/button';
import { Dialog } from '../../../ui/components/dialog';
import { ErrorNotice, Notice } from '../../../ui/components/feedback';
import { Icon } from '../../../ui/components/icon';
import { t } from '../../../ui/text/dialogs';
import type { Key } from '../../../ui/text/dialogs';
import { CameraVideo, explainMissingVideo } from '../preview/selfview';
import type { ViewProps } from '../../viewprops';

export function BackgroundDialog({ app, state }: ViewProps): VNode {
  const { effects, media } = app;
  const { on, busy, problem } = state.own.camera;
  const track = on && !busy ? media.track('camera') : null;
  const images = listBackgrounds();
  const fileInput = useRef<HTMLInputElement>(null);
  const [isRefused, setRefused] = useState(false);
  const importImage = async (input: HTMLInputElement): Promise<void> => {
    const file = input.files?.[0];
    if (!file) return;
    input.value = ''; // the same file can be chosen again
    const url = await convertBackground(file).catch(() => '');
    setRefused(!url);
    if (!url) return;
    remember('customBackground', url);
    await effects.setBackground('custom');
  };
  return (
    <Dialog name="background" title={t('background.title')} onClose={() => app.dialog('')}>
      <div class="background-preview">
        {track ? <CameraVideo track={track} mirrored={!media.usesRearCamera()} /> : <p>{explainMissingVideo(state)}</p>}
      </div>
      {problem === 'blur' && <Notice tone="danger" title={t('device.blur.camera')}><span>{t('device.blur.hint')}</span></Notice>}
      <div class="backgrounds" role="radiogroup" aria-label={t('background.title')}>
        {['', 'blur', ...images.keys()].map((name) => (
          <label key={name}>
            <input type="radio" name="background" checked={effects.background === name} onChange={() => void effects.setBackground(name)} />
            <span>{images.has(name) ? <img src={images.get(name)} alt="" /> : <Icon name={name ? 'blur' : 'camera'} />}</span>
            {t(`background.${name || 'none'}` as Key)}
          </label>
        ))}
      </div>
      {isRefused && <ErrorNotice error="background_image" />}
      <div class="stack tight">
        <div class="row">
          <input ref={fileInput} type="file" accept="image/*" hidden onChange={(e) => void importImage(e.currentTarget)} />
          <Button small icon="plus" action="choose-background" onClick={() => fileInput.current?.click()}>{t('background.choose')}</Button>
          {images.has('custom') && <Button small action="remove-background" onClick={() => effects.removeCustomBackground()}>{t('background.remove')}</Button>}
        </div>
        <p class="help">{t('background.help')}</p>
      </div>
    </Dialog>
  );
}
