// Reads from MDN's compatibility data which features a browser at the floor lacks.

import { createRequire } from 'node:module';
import type { CompatData, Identifier } from '@mdn/browser-compat-data';
import { browserFloor } from './versions.ts';

const data = createRequire(import.meta.url)('@mdn/browser-compat-data') as CompatData;

function isMissing({ __compat: compat }: Identifier): boolean {
  return !!compat && Object.entries(browserFloor).some(([browser, floor]) =>
    ![compat.support[browser as keyof typeof browserFloor] ?? []].flat().some((support) =>
      !support.flags && !support.prefix && !support.alternative_name
      && parseFloat(String(support.version_added).replace('≤', '')) <= floor
      && !(parseFloat(String(support.version_removed)) <= floor)));
}

function* listMissing(parent: Identifier, prefix: string): Generator<string> {
  for (const name of Object.keys(parent).filter((key) => key !== '__compat')) {
    if (name.endsWith('_parameter') && parent[name]!.__compat?.status?.standard_track === false) continue; // the types refuse these
    if (isMissing(parent[name]!)) yield prefix + name;
    else yield* listMissing(parent[name]!, `${prefix}${name}.`);
  }
}

/** No script can call these, although it names their interfaces. */
const isElementConstructor = (path: string): boolean => /^(HTML\w*Element)\.\1$/.test(path);

/** Paths such as `Navigator.setAppBadge`. The parts of a missing feature are not listed. */
export const missingApis: readonly string[] = [...listMissing(data.api, ''), ...listMissing(data.javascript['builtins']!, '')]
  .filter((path) => !isElementConstructor(path));

/** Paths such as `css.properties.field-sizing`. */
export const missingStyles: ReadonlySet<string> = new Set(listMissing(data.css, 'css.'));

/** Paths such as `html.global_attributes.popover` and `html.elements.dialog.closedby`. */
export const missingMarkup: ReadonlySet<string> = new Set(listMissing(data.html, 'html.'));

/** The names that some interface has in every supported browser. */
export const supportedMembers: ReadonlySet<string> = new Set(Object.values<Identifier>({ ...data.api, ...data.javascript['builtins'] })
  .flatMap((owner) => Object.keys(owner).filter((name) => !isMissing(owner[name]!))));
