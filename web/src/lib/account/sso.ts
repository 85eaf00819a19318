// Single sign-on without any UI, for the web client and the console. The page calls
// captureProviderResponse before it reads its URL, and SingleSignOn.resume once it is shown.

import { Failure, failureOf } from '../api';
import type { Identity } from '../schema';
import type { Account } from './account';
import { fromBase64 } from './bytes';
import { saveFlow, takeProviderResponse } from './ssocapture';
import type { Purpose } from './ssocapture';
import type { ProviderChoice, SsoFlow, SsoResponse, SsoService } from './ssoservice';

export { hasProviderResponse, readProviderResponse } from './ssocapture';

export type SignInProvider = Identity['SignInProvider'];
export type Link = Identity['Link'];
export type Links = Identity['Links'];
export type ProviderCheck = Identity['ProviderCheck'];
export type ProviderReport = Identity['ProviderReport'];
export type SsoResult = Omit<Identity['SSOResult'], 'session'>;

const partLength = 48_000; // a request of the secure channel holds 64 KiB
const maxParts = 12;

export function splitResponse(flow: string, text: string): SsoResponse[] {
  const count = Math.ceil(text.length / partLength);
  if (count > maxParts) throw new Failure('sso_refused', 'the response is too large');
  return Array.from({ length: count }, (_, part) => ({ flow, part, response: text.slice(part * partLength, (part + 1) * partLength) }));
}

/** Returns a SAML metadata file as `saml.metadata`. It is compressed, because that of AD FS exceeds one request. */
export async function encodeMetadata(file: Blob): Promise<string> {
  const compressed = await new Response(file.stream().pipeThrough(new CompressionStream('gzip'))).arrayBuffer();
  return btoa(Array.from(new Uint8Array(compressed), (byte) => String.fromCharCode(byte)).join(''));
}

/** Returns the issuer that initiates a sign-in (OpenID Connect Core §4, or an unsolicited SAML response), or ''. It is not authenticated. */
async function findInitiator(response: URLSearchParams): Promise<string> {
  const encoded = response.get('SAMLResponse');
  if (!encoded) return response.has('state') ? '' : response.get('iss') ?? '';
  try {
    const xml = await new Response(new Blob([fromBase64(encoded)]).stream().pipeThrough(new DecompressionStream('deflate-raw'))).text();
    const root = new DOMParser().parseFromString(xml, 'application/xml').documentElement;
    if (root.getAttribute('InResponseTo')) return '';
    return root.getElementsByTagNameNS('urn:oasis:names:tc:SAML:2.0:assertion', 'Issuer')[0]?.textContent?.trim() ?? '';
  } catch {
    return ''; // the identity service refuses and audits it
  }
}

/** The methods that begin a flow navigate to the provider. */
export class SingleSignOn {
  private readonly account: Account;
  private readonly service: Pick<SsoService, keyof SsoService>;

  constructor(account: Account) {
    this.account = account;
    this.service = account.remote<SsoService, keyof SsoService>('sso');
  }

  /** Returns the provider of an address, or null. Only the domain is sent. */
  async findProvider(email: string): Promise<SignInProvider | null> {
    try {
      const organisation = await this.account.do.organisation(`user${email.slice(email.lastIndexOf('@'))}`);
      return organisation.sso ?? null;
    } catch (e) {
      if (['not_found', 'bad_request'].includes(failureOf(e).code)) return null;
      throw e;
    }
  }

  signIn(email: string): Promise<void> {
    return this.beginSignIn({ email }, 'signIn');
  }

  /** Links the signed-in account to its provider. */
  link(): Promise<void> {
    return this.beginSignedIn('/v1/me/links', 'link');
  }

  /** Begins the renewal of the session. The result sends this window, or a blank tab, to the provider. */
  async beginRenewal(): Promise<(tab: Window) => void> {
    const flow = await this.service.beginRenewal(location.origin);
    return (tab) => {
      if (tab === window) return visitProvider(flow, 'renew');
      saveFlow({ flow: flow.flow, state: flow.state, purpose: 'renewInTab', returnTo: location.pathname.startsWith('/console/') ? '/console/' : '/' }, tab.sessionStorage);
      tab.opener = null;
      tab.location.replace(flow.url);
    };
  }

  async listLinks(): Promise<Links> {
    return await this.account.do.callIdentity('GET', '/v1/me/links') as Links;
  }

  /** Runs a sign-in that changes nothing, and ends in a report. For administrators. */
  test(provider: string): Promise<void> {
    return this.beginSignedIn(`/v1/providers/${encodeURIComponent(provider)}/test-sign-in`, 'test');
  }

  /** Finishes the flow whose response was captured. Resolves to null if there is none or it is no longer needed, or if the page is leaving for the provider. */
  async resume(): Promise<SsoResult | null> {
    const captured = takeProviderResponse();
    if (!captured) return null;
    const { response, saved } = captured;
    // An unsolicited assertion is bound to no device, so it only starts a new flow, and only once.
    const initiator = !saved || saved.purpose === 'signIn' ? await findInitiator(response) : '';
    if (initiator) {
      if (!(await this.account.settled()).user) await this.beginSignIn({ provider: initiator }, 'restart');
      return null;
    }
    // A code of another flow must not reach this flow's provider.
    if (!saved || (response.get('state') ?? saved.state) !== saved.state) throw new Failure('flow_expired');
    const parts = splitResponse(saved.flow, response.toString());
    const last = parts.pop()!;
    if (saved.purpose === 'renew' || saved.purpose === 'renewInTab') {
      await this.service.submitRenewal(parts, last);
      await this.account.do.finishRenewal();
      return null;
    }
    if (saved.purpose === 'link' || saved.purpose === 'test') {
      await Promise.all(parts.map((part) => this.account.do.callIdentity('POST', '/v1/me/sso/parts', part)));
      return await this.account.do.callIdentity('POST', '/v1/me/sso/responses', last) as SsoResult;
    }
    if ((await this.account.settled()).user) return null; // another tab has signed in meanwhile
    await Promise.all(parts.map((part) => this.service.uploadPart(part)));
    return this.service.submit(last);
  }

  private async beginSignIn(choice: ProviderChoice, purpose: Purpose): Promise<void> {
    visitProvider(await this.service.begin(choice, location.origin), purpose);
  }

  private async beginSignedIn(path: string, purpose: Purpose): Promise<void> {
    visitProvider(await this.account.do.callIdentity('POST', path, { origin: location.origin }) as SsoFlow, purpose);
  }
}

function visitProvider({ flow, state, url }: SsoFlow, purpose: Purpose): void {
  saveFlow({ flow, state, purpose, returnTo: location.pathname + location.search + location.hash });
  location.assign(url);
}
