import { sections } from '../page';
import type { Page } from '../page';

/** Every page, in the order of the navigation. */
export const pages: readonly Page[] = Object.values(import.meta.glob<Page>('../**/*.page.tsx', { eager: true, import: 'default' }))
  .sort((a, b) => sections.indexOf(a.section) - sections.indexOf(b.section) || a.order - b.order);
