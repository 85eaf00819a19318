// The name constraints (RFC 5280 §4.2.1.10) and policy constraints (RFC 5280 §6.1) of a certification path.

import { ascii, tag } from './der';
import type { Element } from './der';

/** A permitted or excluded subtree. Its base is a GeneralName. */
export interface Subtree { permitted: boolean; base: Element }

export const comparableNameTags: readonly number[] = [tag.email, tag.dns, tag.uri, tag.address];

/** Reports whether a CA's subtrees allow a GeneralName. */
export function allowsName(subtrees: readonly Subtree[], name: Element): boolean {
  const applicable = subtrees.filter((s) => s.base.tag === name.tag);
  if (applicable.length === 0) return true;
  const permitted = applicable.filter((s) => s.permitted);
  if (name.tag !== tag.address && !extractHost(name)) return false;
  return (permitted.length === 0 || permitted.some((s) => matchesSubtree(name, s))) && !applicable.some((s) => !s.permitted && matchesSubtree(name, s));
}

/** Returns the host name of a dNSName, rfc822Name or URI, or '' if it has none that can be compared. */
function extractHost(name: Element): string {
  const text = ascii(name.content).toLowerCase();
  const host = name.tag === tag.uri ? /^[a-z][a-z0-9+.-]*:\/\/(?:[^/?#]*@)?([\w.-]+)(?::\d*)?(?:[/?#]|$)/.exec(text)?.[1]
    : name.tag === tag.email ? /^.+@([^@]+)$/.exec(text)?.[1] : text;
  const isAddress = name.tag === tag.uri && /^[\d.]+$/.test(host ?? '');
  return host?.split('.').every((label) => /^[!-~]+$/.test(label)) && !isAddress ? host : '';
}

function matchesSubtree(name: Element, { permitted, base }: Subtree): boolean {
  if (name.tag === tag.address) { // the base is an address followed by its mask
    const { length } = name.content;
    return base.content.length === 2 * length && name.content.every((b, i) => ((b ^ base.content[i]!) & base.content[length + i]!) === 0);
  }
  const host = extractHost(name);
  const text = ascii(base.content);
  const at = text.lastIndexOf('@');
  const domain = text.slice(name.tag === tag.email ? at + 1 : 0).toLowerCase();
  if (name.tag === tag.email && at >= 0) return host === domain && ascii(name.content).slice(0, -host.length) === text.slice(0, at + 1);
  // A wildcard is excluded if any name that it covers is.
  const parent = (of: string): string => of.replace(/^[^.]*/, '');
  if (!permitted && host.startsWith('*') && parent(host) !== '' && parent(host) === parent(domain)) return true;
  return domain === '' || host === domain || host.endsWith(domain.startsWith('.') ? domain : `.${domain}`);
}

/** The policy extensions of a certificate. A count is Infinity if it is absent. */
export interface Policies {
  asserted: string[];
  mappings: { issuer: string; subject: string }[];
  requireExplicit: number;
  inhibitMapping: number;
  inhibitAny: number;
}

const anyPolicy = '2.5.29.32.0';

/**
 * Reports whether a path has a valid policy wherever one is required. Any policy is acceptable.
 * The path starts at the leaf and does not include the trust anchor.
 */
export function satisfiesPolicies(path: readonly { policies: Policies; selfIssued: boolean }[]): boolean {
  let [explicit, mapping, inhibitAny] = [Infinity, Infinity, Infinity];
  let expected = [anyPolicy];
  for (let i = path.length - 1; i >= 0; i--) {
    const { policies, selfIssued } = path[i]!;
    const valid = policies.asserted.filter((p) => p !== anyPolicy && (expected.includes(p) || expected.includes(anyPolicy)));
    if (policies.asserted.includes(anyPolicy) && (inhibitAny > 0 || i > 0 && selfIssued)) valid.push(...expected);
    if (i === 0) return valid.length > 0 || explicit > 1 && policies.requireExplicit > 0;
    if (explicit <= 0 && valid.length === 0 || policies.mappings.some((m) => m.issuer === anyPolicy || m.subject === anyPolicy)) return false;

    const mapped = policies.mappings.filter((m) => mapping > 0 && (valid.includes(m.issuer) || valid.includes(anyPolicy)));
    expected = [...new Set([...valid.filter((p) => !policies.mappings.some((m) => m.issuer === p)), ...mapped.map((m) => m.subject)])];
    const step = selfIssued ? 0 : 1;
    explicit = Math.min(explicit - step, policies.requireExplicit);
    mapping = Math.min(mapping - step, policies.inhibitMapping);
    inhibitAny = Math.min(inhibitAny - step, policies.inhibitAny);
  }
  return true;
}
