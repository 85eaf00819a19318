// The steps of a sign-in, without any UI, for the web client and the console. Each step resolves to
// a SignInProgress or rejects with a Failure; after a wrong code it can be repeated.

import type { Account } from './account';
import { deviceName } from './name';
import type { SecondFactorStep, SignInProgress } from './pending';
import type { SignInService, TotpEnrollment } from './signinservice';
import { runCeremony } from './webauthn';

export class SignIn {
  private readonly service: Pick<SignInService, keyof SignInService>;

  constructor(account: Account) {
    this.service = account.remote<SignInService, keyof SignInService>('signIn');
  }

  withPassword(email: string, password: string): Promise<SignInProgress> {
    return this.service.submitPassword(email, password);
  }

  /** Signs in without an email address or a password. */
  async withPasskey(): Promise<SignInProgress> {
    const options = await this.service.beginPasswordless(location.origin);
    return this.service.submitFactor({ flow: options.flow, credential: await runCeremony(options) });
  }

  /** Returns the key for an authenticator app, in a step that enrolls. Confirm it with submitCode. */
  beginTotp({ flow }: SecondFactorStep): Promise<TotpEnrollment> {
    return this.service.beginTotp(flow);
  }

  /** Submits a TOTP code or a recovery code. */
  submitCode({ flow }: SecondFactorStep, code: string): Promise<SignInProgress> {
    return this.service.submitFactor({ flow, code });
  }

  /** Verifies a passkey, or creates one in a step that enrolls. */
  async usePasskey({ flow }: SecondFactorStep): Promise<SignInProgress> {
    const credential = await runCeremony(await this.service.beginPasskey(flow, location.origin));
    return this.service.submitFactor({ flow, credential, name: deviceName(navigator.userAgent) });
  }

  /** Opens the session after the user has saved the recovery codes. */
  finish(): Promise<void> {
    return this.service.finish();
  }
}
