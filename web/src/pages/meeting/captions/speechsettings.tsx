// Turns on the recognition of the user's own speech.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { checkLanguage, hasLocalRecognition, installLanguage } from '../../../lib/captions/recognizer';
import { Button } from '../../../ui/components/button';
import { Checkbox, SelectField } from '../../../ui/components/fields';
import { useQuery } from '../../../ui/components/query';
import { useStore } from '../../../ui/hooks';
import { languageName } from '../../../ui/i18n';
import { t } from '../../../ui/text/captions';
import type { ViewProps } from '../../viewprops';
import { spokenLanguage } from './preferences';

// The Web Speech API cannot list its languages.
const commonLanguages = ['en-US', 'ja-JP', 'de-DE', 'es-ES', 'fr-FR', 'hi-IN', 'id-ID', 'it-IT', 'ko-KR', 'pl-PL', 'pt-BR', 'ru-RU', 'th-TH', 'tr-TR', 'vi-VN', 'zh-CN', 'zh-TW'];
const pollMs = 2000;

function guessLanguage(): string {
  const { lang } = document.documentElement;
  const language = lang === 'en' ? navigator.language : lang; // English is also the fallback of the interface
  return commonLanguages.includes(language) ? language : commonLanguages.find((tag) => tag.startsWith(`${language.split('-')[0]}-`)) ?? language;
}

export function SpeechSettings({ app }: ViewProps): VNode {
  const obstacle = !app.account.allows('captions') ? 'captions.forbidden' : !hasLocalRecognition() && 'captions.unsupported';
  return <div class="caption-settings">{obstacle ? <p class="help" data-speech="unsupported">{t(obstacle)}</p> : <RecognitionControls />}</div>;
}

function RecognitionControls(): VNode {
  const active = useStore(spokenLanguage);
  const [language, setLanguage] = useState(active || guessLanguage());
  const [isPreparing, setPreparing] = useState(false);
  const isOn = active !== '' || isPreparing;
  const select = (tag: string, on: boolean): void => {
    spokenLanguage.set('');
    setLanguage(tag);
    setPreparing(on);
  };
  const activate = (): void => {
    spokenLanguage.set(language);
    setPreparing(false);
  };
  return (
    <>
      <Checkbox label={t('captions.own')} help={t('captions.own.help')} name="own" value={isOn} onChange={(on) => select(language, on)} />
      <SelectField label={t('captions.spoken')} name="spoken" value={language} onChange={(tag) => select(tag, isOn)}
        options={[...new Set([...commonLanguages, guessLanguage(), language])].map((tag) => [tag, languageName(tag)] as const)} />
      {active && <p class="help" role="status" data-speech="active">{t('captions.model.available')}</p>}
      {isPreparing && <ModelStatus key={language} language={language} onAvailable={activate} />}
    </>
  );
}

/** Mounted only at the user's request: the check crashes the page in some builds of Chromium, such as its headless shell. */
function ModelStatus({ language, onAvailable }: { language: string; onAvailable: () => void }): VNode {
  const [hasFailed, setFailed] = useState(false);
  const { data: availability } = useQuery(() => checkLanguage(language), [], pollMs);
  useLayoutEffect(() => {
    if (availability === 'available') onAvailable();
  }, [availability]);
  const download = async (): Promise<void> => setFailed(!await installLanguage(language));
  const status = availability === 'downloadable' && hasFailed ? 'failed' : availability;
  return (
    <>
      <p class="help warn" role="status" data-speech={status}>{status && t(`captions.model.${status}`)}</p>
      {availability === 'downloadable' && <div><Button small action="download-language" onClick={download}>{t('captions.download')}</Button></div>}
    </>
  );
}
