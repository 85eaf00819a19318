export interface UrlParameters {
  readonly path?: Readonly<Record<string, string | number>>;
  readonly query?: Readonly<Record<string, unknown>>;
}

/** Expands an OpenAPI path template and appends the query parameters that are not empty. */
export function buildUrl(template: string, { path = {}, query = {} }: UrlParameters): string {
  const expanded = template.replace(/\{(\w+)\}/g, (_, name: string) => {
    const value = String(path[name] ?? '');
    // A browser resolves dot segments, which would address another resource.
    if (/^\.{0,2}$/.test(value)) throw new Error(`invalid ${name}: "${value}"`);
    return encodeURIComponent(value);
  });
  const search = new URLSearchParams(Object.entries(query).filter(([, value]) => (value ?? '') !== '').map(([name, value]) => [name, String(value)]));
  return search.size > 0 ? `${expanded}?${search.toString()}` : expanded;
}
