// The Japanese relative dates that chrono-node does not know.

const weekdays = /月火水木金土日/.source;

/** Replaces them with absolute dates. A week begins on Monday. */
export function resolveJapaneseDates(text: string, now: Date): string {
  const today = now.getDate();
  const monday = today - (now.getDay() + 6) % 7;
  const formatDay = (day: number, months = 0): string => new Date(now.getFullYear(), now.getMonth() + months, day).toLocaleDateString('ja', { dateStyle: 'long' });
  return text
    .replace(/明々後日|しあさって/, () => formatDay(today + 3))
    .replace(/明後日|あさって/, () => formatDay(today + 2))
    .replace(/(\d\d?)日後/, (_, days: string) => formatDay(today + Number(days)))
    .replace(/(再)?来週[の ]?([月火水木金土日])曜日?/, (_, afterNext: string | undefined, day: string) => formatDay(monday + (afterNext ? 14 : 7) + weekdays.indexOf(day)))
    .replace(/(?:(来月の?)|今月の?|(?<!月[の ]?|[\d/]))(\d\d?)日(?!間)/, (_, next: string | undefined, day: string) => formatDay(Number(day), next || Number(day) < today ? 1 : 0));
}
