// The commands of the KMS (docs/reference/kms-commands.md).

import type { Account } from '../../../lib/account/account';
import type { Source } from '../../../lib/account/kms';
import { readCloudToken } from '../../../lib/account/token';

export interface Generation { version: number; made: string; keeper?: string }
export interface Officer { name: string; added?: string; at: string }
export interface ServiceAccount { name: string; type: string; key: string; officer: string; agreed: string; at: string }
export interface Deletion { resource: string; asked: string; agreed?: string; days: number; due: string }

/** A key that a service beside the KMS has published. */
export interface Candidate { name: string; type: string; key: string }
export interface ProviderSettings { name: string; url: string; roots?: string; mayDelete: boolean; history: boolean; fileBytes: number }
export interface Provider extends ProviderSettings { id: string; asked: string; agreed: string; secret: string }

export interface SettingField { name: string; kind: 'text' | 'url' | 'address' | 'secret' | 'roots' | 'number' | 'flag'; required?: boolean; default?: string }
export interface SettingsEntry { id: string; values: Partial<Record<string, string>>; asked: string; agreed: string }
export interface ServiceSettings { service: string; type: string; fields: SettingField[]; active?: SettingsEntry; pending?: SettingsEntry; version?: string }

export interface KmsState {
  domain: string;
  sealed: boolean;
  root: Generation;
  kek: Generation;
  keys: number;
  resources: number;
  types: string[];
  consents: string[] | null;
  /** The officer who has requested a consent, by service type. */
  asked?: Record<string, string>;
  deletions: Deletion[] | null;
  officers: Officer[] | null;
  services: ServiceAccount[] | null;
  candidates?: Candidate[] | null;
  singleAdministrator?: boolean;
  acceptsSetupCode?: boolean;
  /** The types that this device has chosen with the setup code, and can enable without a credential. */
  chosenServices?: string[];
  nextRotation?: string;
}

export interface KeyMetadata { uri: string; creator: string; created: string; bound: string; kek: string }
export interface Resource {
  uri: string;
  state: 'active' | 'disabled' | 'destroyed';
  moderated: boolean;
  created: string;
  members: number;
  current: string;
  bound: number;
  keys?: KeyMetadata[];
}

export interface ResourceMember { account: string; role: 'participant' | 'moderator'; acting?: boolean }
export interface SourceEntry extends Source { resource: string; deviceId?: string; ended?: string }

interface AuditQuery { before: number; limit: number; event: string; actor: string; outcome: string; search?: string; since?: string; until?: string; hideReads?: boolean }

export interface AuditRecord {
  row: number;
  time: string;
  event: string;
  outcome: string;
  actor?: string;
  client?: string;
  service?: string;
  via?: string;
  object?: string;
  resource?: string;
  reason?: string;
}

export interface WaitingSignIn { account: string; address: string; device: string; cause: string; since: string }
interface KeyTransfer { from: string; to: string; key: string; details: string }

type Nothing = Record<string, never>;

/** The input and the output of each command. */
interface Commands {
  'get-state': [Nothing, KmsState];
  'list-resources': [{ after: string; limit: number }, { resources: Resource[] | null }];
  'get-resource': [{ resource: string }, Resource];
  'list-members': [{ resource: string; after: string }, { members: ResourceMember[]; next?: string }];
  'appoint-moderator': [{ resource: string; account: string }, Nothing];
  'rotate-kek': [Nothing, { wrapped: number; damaged?: number }];
  'rotate-resource': [{ resource: string }, { current: string }];
  'list-sources': [{ after: string }, { sources: SourceEntry[]; next?: string }];
  'remove-source': [{ resource: string; id: string }, Nothing];
  'detach-resource': [{ resource: string }, Nothing];
  'withdraw-consent': [{ type: string }, Nothing];
  'remove-service': [{ name: string }, Nothing];
  'list-audit': [AuditQuery, { records: AuditRecord[]; next?: number; archived?: number }];
  'verify-audit': [Nothing, { records: number; head: string; problems: string[] }];
  'list-sign-ins': [Nothing, WaitingSignIn[]];
  'confirm-sign-in': [{ account: string; code: string }, { confirmed: boolean }];
  'request-transfer': [KeyTransfer, { approvalsNeeded: number }];
  'approve-transfer': [KeyTransfer, { approvalsNeeded: number }];
  'verify-officer': [Nothing, Nothing];
  'give-consent': [{ type: string }, { allowed: boolean }];
  'approve-service': [{ name: string; key: string }, Nothing];
  'enable-service': [{ type: string; keys: string[] }, { allowed: boolean }];
  'list-providers': [Nothing, Provider[]];
  'add-provider': [ProviderSettings, Provider];
  'approve-provider': [{ id: string }, Nothing];
  'remove-provider': [{ id: string }, Nothing];
  'list-settings': [Nothing, ServiceSettings[]];
  'set-settings': [{ service: string; values: Partial<Record<string, string>>; version?: string }, ServiceSettings];
  'approve-settings': [{ service: string; id: string }, ServiceSettings];
  'remove-settings': [{ service: string; id?: string }, ServiceSettings];
  'appoint-first-officer': [{ code: string; credential: string; services: string[] }, Nothing];
  'require-two': [{ name: string }, { name: string; credential: string }];
  'add-officer': [{ name: string }, { name: string; credential: string }];
  'remove-officer': [{ name: string }, Nothing];
  'request-deletion': [{ resource: string; days: number }, Nothing];
  'approve-deletion': [{ resource: string }, Deletion];
  'cancel-deletion': [{ resource: string }, Nothing];
}

/** `officer` is an officer's credential. It is sent inside the secure channel and stored nowhere. */
export async function runCommand<N extends keyof Commands>(account: Account, name: N, input: Commands[N][0], officer = ''): Promise<Commands[N][1]> {
  const command = { name, bearer: await readCloudToken(account.do), input: JSON.stringify(input), ...(officer ? { officer } : {}) };
  return JSON.parse(await account.keys.runCommand(command)) as Commands[N][1];
}
