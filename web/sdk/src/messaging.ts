// Signs in and starts the messaging client. Keys stay in the page as CryptoKeys that cannot be exported.

import { Agent, nobody } from '../../src/lib/account/agent';
import type { AccountState } from '../../src/lib/account/agent';
import { ConfirmationService } from '../../src/lib/account/confirmationservice';
import type { Unconfirmed } from '../../src/lib/account/confirmationservice';
import { onUserActivity } from '../../src/lib/account/idle';
import { keepExpectedRoots } from '../../src/lib/account/issuer';
import { deviceName } from '../../src/lib/account/name';
import { SignInService } from '../../src/lib/account/signinservice';
import { offered } from '../../src/lib/account/trust';
import { openVault } from '../../src/lib/account/vault';
import type { Vault } from '../../src/lib/account/vault';
import { Failure } from '../../src/lib/api';
import { MessagingClient } from '../../src/lib/messaging/client';
import { Keyring } from '../../src/lib/messaging/keyring';
import { OutboxStore } from '../../src/lib/messaging/outboxstore';
import type { Lock } from '../../src/lib/messaging/outboxstore';
import { eraseUploadLog } from '../../src/lib/messaging/uploadlog';
import { explainFailure } from './origin';

/** The options of {@link connectMessaging}. */
export interface MessagingOptions {
  /** The appliance's URL, such as `https://meet.example.org`. */
  server: string;
  /** Called only if this browser has no session. The session is stored for your page's origin. */
  credentials(): Promise<{ email: string; password: string }>;
  /** Called after `credentials` if the account has a second factor. Resolves to a TOTP code or a recovery code. */
  secondFactorCode?(): Promise<string>;
  /**
   * Called if the sign-in awaits confirmation, as after a password reset. Show the code to the user:
   * `connectMessaging` waits until {@link confirmSignIn} or an officer has confirmed it. Without this
   * option it does not wait, and calls that need a key fail with the error code `unconfirmed`.
   */
  showConfirmationCode?(code: string): void;
  /**
   * The fingerprint of the identity service. Without it, the first sign-in trusts the service that
   * the appliance names, so an appliance that is hostile at that moment can learn the password.
   */
  identityFingerprint?: string;
  /** The organization's enrollment token, if it admits only managed devices. */
  enrollmentToken?: string;
}

/** The options of {@link confirmSignIn}. */
export interface ConfirmSignInOptions {
  /** The appliance's URL, such as `https://meet.example.org`. */
  server: string;
  /** The code that the waiting device shows. */
  code: string;
}

const confirmationPollMs = 3000;
const confirmers = new Map<string, ConfirmationService>(); // by origin

/** Loads the session that this browser has stored for an appliance. */
async function openAccount(origin: string, identityFingerprint?: string, enrollmentToken?: string) {
  const name = `sotto ${origin}`;
  const lock = (purpose: string): Lock => (work) => navigator.locks.request(`${name} ${purpose}`, work) as ReturnType<typeof work>;
  const fetchFromServer: typeof fetch = (path, init) => fetch(origin + String(path), init);
  const vault = await openVault(name);
  if (identityFingerprint) await pinIdentity(vault, fetchFromServer, identityFingerprint);
  const tabs = new BroadcastChannel(name);
  const session: { state: AccountState; device: string; client: MessagingClient | null } = { state: nobody, device: '', client: null };
  const agent = new Agent({
    origin, vault, deviceName: deviceName(navigator.userAgent), fetch: fetchFromServer, alone: lock('account'), tell: () => tabs.postMessage(''),
    eraseSiteData: async () => eraseUploadLog(), // the rest of the origin's storage is the application's
    readEnrollmentToken: async () => enrollmentToken,
    changed(state) {
      session.state = state;
      if (state.device !== session.device) void session.client?.close();
    },
  });
  await agent.start();
  tabs.onmessage = () => void agent.reload();
  return { agent, vault, lock, session };
}

/** Signs in if necessary, and resolves to a connected client. It closes when the device is signed out. */
export async function connectMessaging({ server, credentials, secondFactorCode, showConfirmationCode, identityFingerprint, enrollmentToken }: MessagingOptions): Promise<MessagingClient> {
  const { origin } = new URL(server);
  const { agent, vault, lock, session } = await openAccount(origin, identityFingerprint, enrollmentToken);
  await agent.check(); // a stored session may have been revoked
  if (!session.state.user) {
    const { email, password } = await credentials();
    await (secondFactorCode ? new SignInService(agent.pendingSignIn).signInWithCode(email, password, secondFactorCode) : agent.signIn(email, password))
      .catch(explainFailure(server));
  }
  await awaitConfirmation(agent, showConfirmationCode);
  session.device = session.state.device;
  const client = await startClient(origin, agent, vault, lock('outbox'));
  session.client = client;
  addEventListener('online', () => client.reconnect());
  onUserActivity(() => void agent.active());
  return client;
}

/** A browser that was signed in until the reset confirms itself. Any other waits only if it can show the code. */
async function awaitConfirmation(agent: Agent, showCode?: (code: string) => void): Promise<void> {
  const service = new ConfirmationService(agent.confirmationHost);
  if (!showCode) return void await service.readOwn().catch(() => null); // a client starts without the KMS
  await pollUntilConfirmed(service, await service.readOwn(), showCode);
}

/** @internal */
export async function pollUntilConfirmed(service: ConfirmationService, waiting: Unconfirmed | null, showCode: (code: string) => void): Promise<void> {
  if (!waiting) return;
  showCode(waiting.code);
  do await new Promise((resolve) => setTimeout(resolve, confirmationPollMs));
  while (await service.readOwn().catch(() => waiting));
}

/**
 * Confirms another device's sign-in. This browser must be signed in to the same account through
 * {@link connectMessaging}, or have been until the reset. If it is not, or no waiting sign-in has the
 * code, the error code is `wrong_code`.
 */
export async function confirmSignIn({ server, code }: ConfirmSignInOptions): Promise<void> {
  const { origin } = new URL(server);
  const service = confirmers.get(origin) ?? new ConfirmationService((await openAccount(origin)).agent.confirmationHost);
  confirmers.set(origin, service);
  await service.confirm(code);
}

/** @internal */
export async function pinIdentity(vault: Vault, fetchFromServer: typeof fetch, fingerprint: string): Promise<void> {
  const known = await vault.get('trust') ?? await offered(fetchFromServer);
  if (!known) throw new Failure('no_accounts');
  await vault.put('trust', await keepExpectedRoots(known, fingerprint));
}

/** @internal */
export async function startClient(origin: string, agent: Agent, vault: Vault, outboxLock: Lock, { storesOutbox = true } = {}): Promise<MessagingClient> {
  return MessagingClient.start({
    origin, agent, storesOutbox, account: await agent.accountName(), keyring: new Keyring(() => agent.keys()), outbox: new OutboxStore(vault, outboxLock),
    kms: {
      resource: async (uri) => (await agent.keys()).resource(uri),
      queryMembers: async (uri, query) => (await agent.keys()).queryMembers(uri, query),
      createResource: async (wanted) => (await agent.keys()).createResource(wanted),
      authorize: async (...request) => (await agent.keys()).authorize(...request),
      markResource: async (uri, mark) => (await agent.keys()).markResource(uri, mark),
      listChanges: async (uri, after) => (await agent.keys()).listChanges(uri, after),
      deauthorize: async (uri) => (await agent.keys()).deauthorize(uri),
      demoteModerator: async (uri) => (await agent.keys()).demoteModerator(uri),
      certifyRoles: async (uri, challenge) => (await agent.keys()).certifyRoles(uri, challenge),
    },
  });
}
