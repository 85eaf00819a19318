import type { ComponentChildren, VNode } from 'preact';
import { language, languages, t } from '../i18n';
import type { Language } from '../i18n';
import { Brand } from './brand';
import { IconButton } from './button';
import { Select } from './fields';

export function LanguageSelect({ onChange }: { onChange: (language: Language) => void }): VNode {
  const options = Object.entries(languages) as [Language, string][];
  return <Select class="quiet" icon="globe" aria-label={t('app.language')} data-action="language" options={options} value={language()} onChange={onChange} />;
}

interface SiteActions {
  goHome(): void;
  setLanguage(language: Language): void;
}

/** The header of the pages outside a meeting. `children` follow the language selector. */
export function SiteHeader({ app, children }: { app: SiteActions; children?: ComponentChildren }): VNode {
  const goHome = (event: Event): void => {
    event.preventDefault();
    app.goHome();
  };
  return (
    <header class="head">
      <a class="brand" href="/" onClick={goHome}><Brand /></a>
      <div class="head-end"><LanguageSelect onChange={(value) => app.setLanguage(value)} />{children}</div>
    </header>
  );
}

export function PanelHeader({ title, onClose }: { title: string; onClose: () => void }): VNode {
  return <header><h2>{title}</h2><IconButton icon="close" label={t('control.close')} onClick={() => onClose()} /></header>;
}
