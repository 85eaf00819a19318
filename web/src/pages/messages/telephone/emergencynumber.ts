// Decides which calls may use the emergency stream.

const nationalEmergencyNumbers: Readonly<Record<string, RegExp>> = {
  AU: /^[09]?000$/, GB: /^[09]?999$/, IE: /^[09]?999$/, JP: /^(?:[09]|18[46])?11[089]$/, NZ: /^[09]?111$/,
};

/**
 * Tells an emergency number that the client knows from one that only matches the appliance's pattern. A hostile
 * appliance could claim any number, in order to listen to its calls.
 */
export function classifyEmergency(dialed: string, pattern: string | undefined, locales: readonly string[]): 'known' | 'claimed' | undefined {
  const number = dialed.replace(/#$/, '');
  if (/^(?:\*67|#31#)?[09]?(?:112|911)$/.test(number)) return 'known';
  if (!pattern || !new RegExp(pattern).test(dialed)) return undefined;
  const regions = locales.map((locale) => (locale === 'ja' ? 'JP' : locale.slice(-2).toUpperCase()));
  return regions.some((region) => nationalEmergencyNumbers[region]?.test(number)) ? 'known' : 'claimed';
}
