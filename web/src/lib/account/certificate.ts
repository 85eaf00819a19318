// X.509 path validation (RFC 5280 §6), which WebCrypto lacks. It follows Go's crypto/x509, so that
// browsers and Go clients trust the same services; testing/chains.json holds both to the same verdicts.

import { equal, malformed } from './bytes';
import type { Bytes } from './bytes';
import { allowsName, comparableNameTags, satisfiesPolicies } from './constraints';
import type { Policies, Subtree } from './constraints';
import { ascii, content, elements, inside, oid, tag, time, unsigned } from './der';
import type { Element } from './der';
import { parsePublicKey, parseScheme, verifySignature } from './signature';
import type { PublicKey, Scheme } from './signature';

interface Extensions {
  altNames: Element[]; // GeneralNames
  subtrees: Subtree[];
  policies: Policies;
  isCA: boolean;
  maxPathLength: number; // intermediates between this certificate and the leaf
  signsCertificates: boolean; // by its key usage
  allowsServerAuth: boolean; // by its extended key usage
  understood: boolean; // false: it has an unknown critical extension (RFC 5280 §4.2)
}

export interface Certificate extends Readonly<Extensions> {
  readonly der: Bytes;
  readonly version: number;
  readonly names: readonly string[]; // dNSNames
  readonly from: number; // milliseconds since 1970
  readonly until: number;
  readonly publicKey: PublicKey | null; // null: weak or unsupported
  readonly issuer: Bytes;
  readonly subject: Bytes;
  readonly selfIssued: boolean;
  readonly signed: Bytes;
  readonly scheme: Scheme | null; // null: weak or unsupported
  readonly signature: Bytes;
}

/** Bounds the search for a path, as in Go. */
const maxSignatureChecks = 100;

/** Stores one extension, and reports whether all of it is understood. */
function readExtension(id: string, value: Element | undefined, into: Extensions): boolean {
  switch (id) {
    case '2.5.29.15': { // keyUsage
      const bits = content(value, tag.bits).slice(1);
      into.signsCertificates = bits.every((b) => b === 0) || (bits[0]! & 0x04) !== 0;
      return true;
    }
    case '2.5.29.17': // subjectAltName
      into.altNames = inside(value, tag.sequence).filter((e) => comparableNameTags.includes(e.tag));
      return into.altNames.length > 0;
    case '2.5.29.19': // basicConstraints
      for (const field of inside(value, tag.sequence)) {
        if (field.tag === tag.boolean) into.isCA = field.content[0] !== 0;
        else into.maxPathLength = unsigned(content(field, tag.integer));
      }
      return true;
    case '2.5.29.30': { // nameConstraints
      const subtrees = inside(value, tag.sequence).flatMap((list) => elements(list.content).map((subtree) => {
        const [base] = inside(subtree, tag.sequence);
        if (!base || list.tag !== tag.permitted && list.tag !== tag.excluded) throw malformed();
        return { permitted: list.tag === tag.permitted, base };
      }));
      into.subtrees = subtrees;
      return subtrees.every((s) => comparableNameTags.includes(s.base.tag));
    }
    case '2.5.29.31': // cRLDistributionPoints: revocation is not checked
      return true;
    case '2.5.29.32': // certificatePolicies
      into.policies.asserted = inside(value, tag.sequence).map((policy) => oid(inside(policy, tag.sequence)[0]));
      return true;
    case '2.5.29.33': // policyMappings
      into.policies.mappings = inside(value, tag.sequence).map((pair) => {
        const [issuer, subject] = inside(pair, tag.sequence);
        return { issuer: oid(issuer), subject: oid(subject) };
      });
      return true;
    case '2.5.29.36': // policyConstraints
      for (const field of inside(value, tag.sequence)) into.policies[field.tag === 0x80 ? 'requireExplicit' : 'inhibitMapping'] = unsigned(field.content);
      return true;
    case '2.5.29.37': // extKeyUsage: serverAuth or any
      into.allowsServerAuth = inside(value, tag.sequence).some((e) => ['1.3.6.1.5.5.7.3.1', '2.5.29.37.0'].includes(oid(e)));
      return true;
    case '2.5.29.54': // inhibitAnyPolicy
      into.policies.inhibitAny = unsigned(content(value, tag.integer));
      return true;
    default:
      return false;
  }
}

function readExtensions(list: Element | undefined): Extensions {
  const out: Extensions = {
    altNames: [], subtrees: [], isCA: false, maxPathLength: Infinity, signsCertificates: true, allowsServerAuth: true, understood: true,
    policies: { asserted: [], mappings: [], requireExplicit: Infinity, inhibitMapping: Infinity, inhibitAny: Infinity },
  };
  const seen = new Set<string>();
  for (const extension of list ? inside(inside(list, tag.extensions)[0], tag.sequence) : []) {
    const [identifier, ...rest] = inside(extension, tag.sequence);
    const id = oid(identifier);
    if (seen.has(id)) throw malformed();
    seen.add(id);
    const critical = rest[0]?.tag === tag.boolean && rest[0].content[0] !== 0;
    const octets = content(rest.at(-1), tag.octets);
    // Only the standard extensions are known to hold DER.
    const understood = id.startsWith('2.5.29.') && readExtension(id, elements(octets)[0], out);
    if (critical && !understood) out.understood = false;
  }
  return out;
}

function readCertificate(der: Bytes): Certificate {
  const outer = elements(der);
  const [body, algorithm, signature] = inside(outer[0], tag.sequence);
  const fields = inside(body, tag.sequence);
  const version = fields[0]?.tag === tag.version ? unsigned(content(inside(fields.shift(), tag.version)[0], tag.integer)) + 1 : 1;
  const [serial, signedAlgorithm, issuer, validity, subject, key, ...more] = fields;
  if (outer.length !== 1 || !body || version > 3 || !issuer || !subject) throw malformed();
  if (!equal(content(algorithm, tag.sequence), content(signedAlgorithm, tag.sequence))) throw malformed();
  unsigned(content(serial, tag.integer)); // refuses a negative one
  const [from, until] = inside(validity, tag.sequence);
  const extensions = readExtensions(version === 3 ? more.find((e) => e.tag === tag.extensions) : undefined);
  return {
    ...extensions, der, version, names: extensions.altNames.filter((e) => e.tag === tag.dns).map((e) => ascii(e.content)),
    from: time(from), until: time(until), publicKey: parsePublicKey(key),
    issuer: issuer.whole, subject: subject.whole, selfIssued: equal(issuer.whole, subject.whole),
    signed: body.whole, scheme: parseScheme(algorithm), signature: content(signature, tag.bits).slice(1),
  };
}

/** Reads a certificate. One with an unknown critical extension is refused. */
export function parseCertificate(der: Bytes): Certificate {
  const certificate = readCertificate(der);
  if (!certificate.understood) throw malformed();
  return certificate;
}

/** The scheme with which a service signs its identity statement, by the kind of its key. */
const statementSchemes: Partial<Record<PublicKey['kind'], Scheme>> = {
  'P-256': { name: 'ECDSA', hash: 'SHA-256' }, 'P-384': { name: 'ECDSA', hash: 'SHA-384' }, 'Ed25519': { name: 'Ed25519' }, 'RSA': { name: 'RSA-PSS', hash: 'SHA-256' },
};

/** Reports whether the certificate's key has signed a message. */
export async function signedBy({ publicKey }: Certificate, message: Bytes, signature: Bytes): Promise<boolean> {
  const scheme = publicKey && statementSchemes[publicKey.kind];
  return publicKey && scheme ? verifySignature(publicKey, scheme, message, signature) : false;
}

function isUsable(c: Certificate, now: number): boolean {
  return c.understood && c.allowsServerAuth && now >= c.from && now <= c.until;
}

/** Reports whether a CA may extend a path, apart from its signature. Only a root may predate X.509 v3. */
function mayExtend(path: readonly Certificate[], ca: Certificate, isRoot: boolean): boolean {
  return (ca.isCA || isRoot && ca.version < 3) && ca.signsCertificates && ca.maxPathLength >= path.length - 1
    && !path.some((c) => equal(c.der, ca.der))
    && path.every((c) => c.altNames.every((name) => allowsName(ca.subtrees, name)))
    && (!isRoot || satisfiesPolicies(path));
}

/**
 * Returns the first certificate of a chain if it has a valid path to one of the roots for server
 * authentication, and otherwise null. The rest of the chain may be in any order. Roots that cannot
 * be read are ignored.
 */
export async function certified(chain: readonly Bytes[], roots: readonly Bytes[], now: number): Promise<Certificate | null> {
  const [leaf, ...intermediates] = chain.map(readCertificate);
  if (!leaf || !isUsable(leaf, now)) return null;
  if (roots.some((root) => equal(root, leaf.der))) return leaf;
  const anchors = roots.flatMap((root) => {
    try {
      return [readCertificate(root)];
    } catch {
      return [];
    }
  });
  const candidates = [...anchors, ...intermediates].filter((c) => isUsable(c, now));
  let checks = 0;
  const reachesRoot = async (path: readonly Certificate[]): Promise<boolean> => {
    const { issuer, scheme, signed, signature } = path.at(-1)!;
    for (const ca of candidates) {
      const isRoot = anchors.includes(ca);
      if (!scheme || !ca.publicKey || !equal(ca.subject, issuer) || ++checks > maxSignatureChecks || !mayExtend(path, ca, isRoot)) continue;
      if (await verifySignature(ca.publicKey, scheme, signed, signature).catch(() => false) && (isRoot || await reachesRoot([...path, ca]))) return true;
    }
    return false;
  };
  return await reachesRoot([leaf]) ? leaf : null;
}
