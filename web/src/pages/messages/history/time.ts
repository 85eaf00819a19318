import { language } from '../../../ui/i18n';

let formats: { key: string; short: Intl.DateTimeFormat; full: Intl.DateTimeFormat } | undefined;

/** Creating a formatter is slow, so they are kept until the language or the time zone's offset changes. */
export function formatMessageTime(time: Date): { short: string; full: string } {
  const key = `${language()} ${new Date().getTimezoneOffset()}`;
  if (formats?.key !== key) {
    formats = {
      key,
      short: new Intl.DateTimeFormat(language(), { hour: 'numeric', minute: '2-digit' }),
      full: new Intl.DateTimeFormat(language(), { dateStyle: 'full', timeStyle: 'short' }),
    };
  }
  return { short: formats.short.format(time), full: formats.full.format(time) };
}
