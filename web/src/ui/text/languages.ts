/** Each language's own name, by its BCP 47 primary subtag. The directory of that name holds its catalog. */
export const languages = {
  en: 'English',
  ja: '日本語',
} as const;

export type Language = keyof typeof languages;
