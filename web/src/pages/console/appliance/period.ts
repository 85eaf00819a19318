// Converts the values of date inputs (YYYY-MM-DD) to the bounds of a query.

function localMidnight(date: string, dayOffset: number): string | undefined {
  const midnight = new Date(`${date}T00:00`);
  midnight.setDate(midnight.getDate() + dayOffset);
  return Number.isNaN(midnight.getTime()) ? undefined : midnight.toISOString();
}

/** Returns the period from the start of the local day `from` to the end of the local day `to`. An empty date leaves that side open. */
export function localPeriod(from: string, to: string): { since: string | undefined; until: string | undefined } {
  return { since: localMidnight(from, 0), until: localMidnight(to, 1) };
}

/** Returns the UTC date a number of days before today. */
export function utcDateBefore(days: number): string {
  return new Date(Date.now() - days * 86_400_000).toISOString().slice(0, 10);
}
