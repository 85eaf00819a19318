// The signed-in user's second factors, without any UI. A change rejects with
// `reauthentication_required` unless the user has signed in or reauthenticated recently.

import type { Identity } from '../schema';
import type { Account } from './account';
import { deviceName } from './name';
import type { FactorResponse, TotpEnrollment } from './signinservice';
import { runCeremony } from './webauthn';
import type { PasskeyOptions } from './webauthn';

export type Factor = Identity['Factor'];

export type FactorList = Identity['Factors'];

export class OwnFactors {
  private readonly account: Account;

  constructor(account: Account) {
    this.account = account;
  }

  list(): Promise<FactorList> {
    return this.call('GET', 'factors');
  }

  reauthenticate(password: string): Promise<void> {
    return this.call('POST', 'reauthentication', { password });
  }

  beginTotp(): Promise<TotpEnrollment> {
    return this.call('POST', 'factors/totp');
  }

  /** Returns recovery codes if this is the first factor, as does addPasskey. */
  addTotp({ flow }: TotpEnrollment, code: string): Promise<readonly string[]> {
    return this.requestCodes('factors', { flow, code });
  }

  async addPasskey(): Promise<readonly string[]> {
    const options = await this.call<PasskeyOptions>('POST', 'factors/passkey', { origin: location.origin });
    return this.requestCodes('factors', { flow: options.flow, credential: await runCeremony(options), name: deviceName(navigator.userAgent) });
  }

  remove(id: string): Promise<void> {
    return this.call('DELETE', `factors/${encodeURIComponent(id)}`);
  }

  replaceRecoveryCodes(): Promise<readonly string[]> {
    return this.requestCodes('recovery-codes');
  }

  private async requestCodes(path: string, body?: FactorResponse): Promise<readonly string[]> {
    return (await this.call<Identity['RecoveryCodes']>('POST', path, body)).recoveryCodes ?? [];
  }

  private call<T>(method: string, path: string, body?: object): Promise<T> {
    return this.account.do.callIdentity(method, `/v1/me/${path}`, body) as Promise<T>;
  }
}
