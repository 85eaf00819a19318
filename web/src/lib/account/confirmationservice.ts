// The worker's side of confirming sign-ins (docs/operate/kms.md#confirming-sign-ins). A reset signs this browser
// out, so it confirms with the device key that it has retired.

import { Failure, failureOf } from '../api';
import type { Identity } from '../schema';
import { fromBase64 } from './bytes';
import type { Device } from './device';
import type { Request } from './identity';
import type { Caller, Kms } from './kms';
import type { Vault } from './vault';

/** A sign-in that awaits confirmation. Officers know the account as `address`. */
export interface Unconfirmed { readonly code: string; readonly cause: string; readonly address: string }

type Status = Partial<Unconfirmed> & { readonly waiting: number };

export interface ConfirmationHost {
  readonly vault: Vault;
  request<T>(method: string, path: string, request: Request): Promise<T>;
  /** The KMS client of the current session. */
  keys(): Promise<Kms>;
  connectKms(email: string, caller: Caller): Promise<Kms>;
}

const maxTriedKeys = 3;

async function runCommand(kms: Kms, name: string, input: object = {}): Promise<Status> {
  return JSON.parse(await kms.runCommand({ name, bearer: '-', input: JSON.stringify(input) })) as Status;
}

function mayNeedConfirmation(kmsToken: string): boolean {
  return new TextDecoder().decode(fromBase64(kmsToken.split('.')[1] ?? '')).includes('"unc":');
}

export class ConfirmationService {
  private readonly host: ConfirmationHost;
  private triedCode = '';

  constructor(host: ConfirmationHost) {
    this.host = host;
  }

  /** Null if this sign-in needs no confirmation. A browser that was signed in until the reset confirms itself. */
  async readOwn(): Promise<Unconfirmed | null> {
    const session = await this.host.vault.get('session');
    if (!session || !mayNeedConfirmation(session.grant.kmsToken)) return null;
    const { code, cause = '', address = '' } = await runCommand(await this.host.keys(), 'get-sign-in');
    if (!code) return null;
    if (code !== this.triedCode) {
      const failure = await this.confirm(code).then(() => '', (e: unknown) => failureOf(e).code);
      if (!failure) return null;
      if (failure === 'wrong_code') this.triedCode = code;
    }
    return { code, cause, address };
  }

  /** Returns the address of the account for which this browser can confirm a sign-in, or ''. */
  findWaiting(): Promise<string> {
    return this.useConfirmer(() => Promise.resolve());
  }

  async confirm(typed: string): Promise<void> {
    const code = typed.normalize('NFKC').replace(/[^a-z0-9]/gi, '');
    if (!await this.useConfirmer((kms) => runCommand(kms, 'confirm-own-sign-in', { code }))) throw new Failure('wrong_code');
  }

  /** Calls `use` as the newest device that has a sign-in to confirm, and returns its account's address, or ''. */
  private async useConfirmer(use: (kms: Kms) => Promise<unknown>): Promise<string> {
    for (const device of await this.listDevices()) {
      const granted = await this.host.request<Identity['ConfirmationToken']>('POST', '/v1/session/confirmation', { device }).catch((e: unknown) => {
        if (failureOf(e).code !== 'not_found') throw e;
      });
      if (!granted) continue;
      const kms = await this.host.connectKms(granted.email, { id: 'confirm', device, token: () => Promise.resolve(granted.kmsToken) });
      try {
        if ((await runCommand(kms, 'get-sign-in')).waiting === 0) continue;
        await use(kms);
        return granted.email;
      } finally {
        kms.close();
      }
    }
    return '';
  }

  private async listDevices(): Promise<Device[]> {
    const session = await this.host.vault.get('session');
    const retired = (await this.host.vault.get('retiredKeys') ?? []).filter(({ user }) => !session || user === session.grant.user.id);
    return [...retired, ...(session ? [session] : [])].slice(-maxTriedKeys).reverse().map(({ device }) => device);
  }
}
