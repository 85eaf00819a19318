// Day or night: as the system has it, unless the person wants it otherwise.

import { preference, remember } from '../lib/settings';

export type Theme = '' | 'light' | 'dark';

export function theme(): Theme {
  return asTheme(preference('theme'));
}

const asTheme = (wish: string): Theme => (wish === 'light' || wish === 'dark' ? wish : '');

export function setTheme(wish: Theme): void {
  remember('theme', wish);
  showTheme();
}

/** As the address wants it, or the person. */
export function showTheme(wanted = ''): void {
  const wish = asTheme(wanted) || theme();
  if (wish) document.documentElement.dataset['theme'] = wish;
  else delete document.documentElement.dataset['theme'];
}
