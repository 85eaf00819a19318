// Turns on the recognition of the user's own speech.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { checkLanguage, hasLocalRecognition, installLanguage } from '../../../lib/captions/recognizer';
import { Button } from '../../../ui/components/button';
import { Checkbox, SelectField } from '../../../ui/components/fields';
import { useQuery } from '../../../ui/components/query';
import { useStore } from '../../../ui/hooks';
import { languageName } from '../../../ui/i18n';
import { t } from '../../../ui/text/captions';
import type { ViewProps } from '../viewprops';
import { spokenLanguage } from './preferences';

// The Web Speech API cannot list its languages.
const commonLanguages = ['en-US', 'ja-JP', 'de-DE', 'es-ES', 'fr-FR', 'hi-IN', 'id-ID', 'it-IT', 'ko-KR', 'pl-PL', 'pt-BR', 'ru-RU', 'th-TH', 'tr-TR', 'vi-VN', 'zh-CN', 'zh-TW'];
const pollMs = 2000;

function guessLanguage(): string {
  const { language } = navigator;
  return commonLanguages.includes(language) ? language : commonLanguages.find((tag) => tag.startsWith(`${language.split('-')[0]}-`)) ?? language;
}

export function SpeechSettings({ app }: ViewProps): VNode {
  const obstacle = !app.account.allows('captions') ? 'captions.forbidden' : !hasLocalRecognition() && 'captions.unsupported';
  return <div class="caption-settings">{obstacle ? <p class="help" data-speech="unsupported">{t(obstacle)}</p> : <RecognitionControls />}</div>;
}

function RecognitionControls(): VNode {
  const active = useStore(spokenLanguage);
  const [language, setLanguage] = useState(active || guessLanguage());
  const [failedLanguage, setFailedLanguage] = useState('');
  const { data: availability } = useQuery(() => checkLanguage(language), [language], pollMs);
  const selectLanguage = async (tag: string): Promise<void> => {
    setLanguage(tag);
    if (active) spokenLanguage.set(await checkLanguage(tag) === 'available' ? tag : '');
  };
  const download = async (): Promise<void> => setFailedLanguage(await installLanguage(language) ? '' : language);
  const status = availability === 'downloadable' && failedLanguage === language ? 'failed' : availability;
  return (
    <>
      <Checkbox label={t('captions.own')} help={t('captions.own.help')} name="own" value={active !== ''} disabled={!active && availability !== 'available'}
        onChange={(on) => spokenLanguage.set(on ? language : '')} />
      <SelectField label={t('captions.spoken')} name="spoken" value={language} onChange={(tag) => void selectLanguage(tag)}
        options={[...new Set([...commonLanguages, guessLanguage(), language])].map((tag) => [tag, languageName(tag)] as const)} />
      <p class="help" role="status" data-speech={status}>{status && t(`captions.model.${status}`)}</p>
      {availability === 'downloadable' && <div><Button small action="download-language" onClick={download}>{t('captions.download')}</Button></div>}
    </>
  );
}
