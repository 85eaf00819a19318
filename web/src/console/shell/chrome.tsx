// Parts that the signed-in and the signed-out layout share.

import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import logo from '../../favicon.svg';
import { setTheme, theme } from '../../theme';
import type { Theme } from '../../theme';
import { language, setLanguage } from '../i18n';
import type { Language } from '../i18n';
import { t } from './text';

export function Brand(): VNode {
  return <div class="brand"><img src={logo} alt="" width={28} height={28} /><strong>Sotto</strong><span>{t('console')}</span></div>;
}

export function Preferences(): VNode {
  const [selectedTheme, selectTheme] = useState(theme);
  const changeTheme = (value: Theme): void => {
    setTheme(value);
    selectTheme(value);
  };
  return (
    <div class="row preferences">
      <select name="language" aria-label={t('language')} value={language.get()} onChange={(event) => setLanguage(event.currentTarget.value as Language)}>
        {(['en', 'ja'] as const).map((value) => <option key={value} value={value} lang={value}>{t(`language.${value}`)}</option>)}
      </select>
      <select name="theme" aria-label={t('theme')} value={selectedTheme} onChange={(event) => changeTheme(event.currentTarget.value as Theme)}>
        {(['', 'light', 'dark'] as const).map((value) => <option key={value} value={value}>{t(`theme.${value || 'system'}`)}</option>)}
      </select>
    </div>
  );
}

/** The layout of sign-in and of the first-run guide. */
export function Standalone({ title, children }: { title: string; children: ComponentChildren }): VNode {
  return <main class="standalone" tabIndex={-1}><Brand /><div class="card"><h1>{title}</h1>{children}</div><Preferences /></main>;
}
