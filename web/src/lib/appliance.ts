// The appliance's origin. It differs from the page's when sotto-client serves the page
// (docs/use/sotto-client.md), which then names it in a meta element.

/** Empty unless sotto-client serves the page. A worker has no document, and gets it as its name. */
export function remoteAppliance(): string {
  if (typeof document === 'undefined') return (globalThis as { name?: string }).name ?? '';
  return document.querySelector<HTMLMetaElement>('meta[name="sotto-appliance"]')?.content ?? '';
}

export const applianceOrigin = (): string => remoteAppliance() || location.origin;

// The appliance also answers to its name with a final dot, and redirects from HTTP.
function isAppliance(url: URL, appliance: URL): boolean {
  const [host, applianceHost] = [url, appliance].map(({ hostname }) => hostname.replace(/\.$/, ''));
  return host === applianceHost && (url.protocol === 'https:' ? url.port === appliance.port : url.protocol === 'http:' && ['', appliance.port].includes(url.port));
}

/** Under sotto-client, reports whether a text has a meeting link that names neither the appliance nor this client. */
export function isForeignLink(text: string, remote = remoteAppliance()): boolean {
  const match = remote ? /(https?:\/\/)?([^\s/]+)\/m\//i.exec(text) : null;
  if (!match) return false;
  const origin = `${match[1] ?? 'https://'}${match[2]}`;
  const url = URL.canParse(origin) ? new URL(origin) : null;
  return !url || (url.host !== location.host && !isAppliance(url, new URL(remote)));
}

/** Under sotto-client, makes a link to the appliance open in this client instead of the one that the appliance serves. */
export function localizeLink(href: string, remote = remoteAppliance()): string {
  const url = remote && URL.canParse(href) ? new URL(href) : null;
  return url && isAppliance(url, new URL(remote)) ? location.origin + url.pathname + url.search + url.hash : href;
}
