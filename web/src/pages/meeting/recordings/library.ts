// The signed-in user's encrypted recordings: the calls to the catalog and to the KMS
// (docs/reference/recording-format.md#api).

import type { Account } from '../../../lib/account/account';
import { combineSignals } from '../../../lib/signals';
import type { Bytes } from '../../../lib/account/bytes';
import { findColleague } from '../../../lib/account/colleague';
import type { DirectoryEntry } from '../../../lib/account/identity';
import type { Authorization } from '../../../lib/account/kms';
import { Failure, failureOf, post } from '../../../lib/api';
import { sealFileKey } from '../../../lib/filekey';
import { ChangeLog } from '../../../lib/messaging/changelog';
import { hasCode, isTransient, retry } from '../../../lib/messaging/transport';
import { libraryPath } from './api';
import type { Entry } from './api';
import { cleanTitle } from '../schedule/accountschedule';
import { openDetails, sealDetails, stripDomain } from '../../../lib/recordings/details';
import type { Details } from '../../../lib/recordings/details';
import { EncryptedVideo } from '../../../lib/recordings/video';
import type { VideoSource } from '../../../lib/recordings/video';
import { t } from '../../../ui/text/recordinglist';

const rangeTimeoutMs = 120_000;

export const callEntry = <T = unknown>(id: string, action: string, body: object = {}): Promise<T> => post<T>(`${libraryPath}/${encodeURIComponent(id)}/${action}`, body);

/** Deletes an entry, or a recording without one that the user owns. */
export async function deleteRecording(id: string): Promise<void> {
  await callEntry(id, 'delete').catch((e: unknown) => {
    if (!hasCode(e, 'not_found')) throw hasCode(e, 'forbidden') ? new Failure('recording_retained') : hasCode(e, 'conflict') ? new Failure('recording_running') : e;
  });
}

export const explainRefusal = (e: unknown): never => { throw hasCode(e, 'forbidden') || hasCode(e, 'not_found') ? new Failure('recording_gone', failureOf(e).message) : e; };

function explainTransferRefusal(e: unknown): never {
  if (hasCode(e, 'bad_request') || hasCode(e, 'conflict')) throw new Failure('recording_transfer', failureOf(e).message);
  return explainRefusal(e);
}

export class Library {
  private readonly account: Account;
  private readonly opened = new Map<string, Promise<Details>>();
  /** The IDs of the entries whose video a player has found missing. */
  private readonly missing = new Set<string>();
  private readonly people = new Map<string, Promise<DirectoryEntry | undefined>>();

  constructor(account: Account) {
    this.account = account;
  }

  get user(): string {
    return this.account.state.user?.id ?? '';
  }

  /** Drops the decrypted titles and keys. */
  forget(): void {
    this.opened.clear();
    this.missing.clear();
  }

  /** Adds what only a player learns: the catalog does not notice that a video has left the bucket. */
  complete(entry: Entry): Entry {
    if (entry.state !== 'ready') this.missing.delete(entry.id);
    return this.missing.has(entry.id) ? { ...entry, state: 'failed', reason: 'video_missing' } : entry;
  }

  /** Returns the authenticated title and file key. */
  open(entry: Entry): Promise<Details> {
    const name = JSON.stringify([this.user, entry.id, entry.owner, entry.author, entry.details]);
    const known = this.opened.get(name);
    if (known) return known;
    const pending = openDetails(this.account.keys, { id: entry.id, owner: entry.author ?? entry.owner }, entry.details).catch((e: unknown) => {
      const awaitsKey = entry.author !== undefined && entry.owner === this.user && hasCode(e, 'forbidden');
      if (isTransient(e) || awaitsKey) this.opened.delete(name);
      if (awaitsKey) throw new Failure('recording_approval');
      throw hasCode(e, 'forbidden') || hasCode(e, 'bad_request') ? new Failure('recording_key') : e;
    });
    this.opened.set(name, pending);
    return pending;
  }

  async openVideo(entry: Entry, download: boolean, signal: AbortSignal): Promise<EncryptedVideo> {
    const [{ fileKey }, source] = await Promise.all([this.open(entry), openSource(entry.id, download)]);
    this.missing.delete(entry.id);
    return EncryptedVideo.open(source, fileKey, entry.seconds, signal).catch((e: unknown) => {
      if (hasCode(e, 'recording_missing')) this.missing.add(entry.id);
      throw e;
    });
  }

  /** Returns undefined for a deleted account. */
  findPerson(id: string): Promise<DirectoryEntry | undefined> {
    const pending = this.people.get(id) ?? this.account.do.lookUpPeople([id]).then(([person]) => person ?? { id, name: t('library.deletedAccount'), email: id }, () => void this.people.delete(id));
    this.people.set(id, pending);
    return pending;
  }

  /** Returns the other accounts that the KMS or the catalog lets read a recording. */
  async listReaders(entry: Entry): Promise<string[]> {
    const { uri, readers } = await this.readResource(entry);
    if (readers.size > 0) await this.markRecording(uri).catch(() => undefined); // an earlier release may have shared it
    return [...new Set([...readers.keys(), ...entry.sharedWith ?? []])];
  }

  /** Refuses to encrypt the title for an account that the user's list does not show. */
  async rename(entry: Entry, title: string): Promise<void> {
    const [details, { uri, readers }] = await Promise.all([this.open(entry), this.readResource(entry)]);
    if ([...readers.keys()].some((id) => !entry.sharedWith?.includes(id))) throw new Failure('recording_readers');
    const [key] = await this.account.keys.createKeys(1, uri);
    await callEntry(entry.id, 'rename', { details: await sealDetails(key!, entry, { ...details, title: cleanTitle(title) }) }).catch(explainRefusal);
  }

  /** Shares a recording with the account of the own organization that has an email address. */
  async share(entry: Entry, address: string): Promise<void> {
    const person = await this.findRecipient(address);
    const { uri, readers } = await this.readResource(entry);
    await this.markRecording(uri);
    const added = readers.has(person.id) ? [] : await this.account.keys.authorize(uri, [person.id], 'participant');
    try {
      await retry(() => callEntry(entry.id, 'share', { account: person.id }));
    } catch (e) {
      for (const authorization of added) await this.account.keys.deauthorize(authorization.uri).catch(() => undefined); // listReaders shows what remains
      throw hasCode(e, 'conflict') ? new Failure('recording_shares') : explainRefusal(e);
    }
  }

  /** Makes the account with an email address the owner, and ends the user's own access. */
  async transfer(entry: Entry, address: string): Promise<void> {
    const { keys } = this.account;
    const [{ id }, { uri, readers, own }] = await Promise.all([this.findRecipient(address), this.readResource(entry)]);
    const added = await keys.authorize(uri, [id], 'moderator');
    try {
      await retry(() => callEntry(entry.id, 'transfer', { to: id }));
    } catch (e) {
      // After any other failure the transfer may have happened, so the recipient keeps the key.
      if (hasCode(e, 'bad_request') || hasCode(e, 'conflict')) {
        for (const authorization of added) await keys.deauthorize(authorization.uri);
        if (readers.has(id)) await keys.authorize(uri, [id], 'participant');
      }
      explainTransferRefusal(e);
    }
    if (own) await retry(() => keys.deauthorize(own.uri));
  }

  /** Transfers a recording that has no entry, and so no key. */
  async transferWithoutKey(recording: string, address: string): Promise<void> {
    await callEntry(recording, 'transfer', { to: (await this.findRecipient(address)).id }).catch(explainTransferRefusal);
  }

  /** Ends another account's access. The KMS and the catalog are both asked, even if one of them fails. */
  async unshare(entry: Entry, account: string): Promise<void> {
    const revoke = async () => {
      const { uri, readers } = await this.readResource(entry);
      const authorization = readers.get(account)?.uri ?? await new ChangeLog(this.account.keys, uri).findSuspended(`${account}@${uri.split('/')[2]}`);
      if (authorization) await this.account.keys.deauthorize(authorization);
    };
    const results = await Promise.allSettled([entry.sharedWith?.includes(account) ? callEntry(entry.id, 'unshare', { account }) : null, revoke()]);
    for (const result of results) if (result.status === 'rejected') explainRefusal(result.reason);
  }

  /** Ends the access of the space in which a recording was posted. */
  async unpost(id: string): Promise<void> {
    await callEntry(id, 'unpost').catch(explainRefusal);
  }

  /** Takes a recording that another account has shared off the user's list. */
  async leave(id: string): Promise<void> {
    await callEntry(id, 'unshare', { account: this.user }).catch(explainRefusal);
  }

  /** Also revokes the key for the other accounts, so that a copy in a backup is of no use to them. */
  async delete(entry: Entry): Promise<void> {
    await deleteRecording(entry.id);
    const resource = await this.readResource(entry).catch(() => null);
    for (const { uri } of resource?.readers.values() ?? []) await this.account.keys.deauthorize(uri).catch(() => undefined);
  }

  /** Has the video made again, by a connector that gets the file key now if it lacks it. */
  async retryVideo(entry: Entry): Promise<void> {
    const [{ fileKey }, offer] = await Promise.all([this.open(entry), callEntry<{ participant: string; proof: string }>(entry.id, 'key-offer').catch(explainRefusal)]);
    await callEntry(entry.id, 'retry', await sealFileKey(this.account, entry.room, entry.id, fileKey, offer)).catch(explainRefusal);
    this.missing.delete(entry.id);
  }

  async findRecipient(address: string): Promise<DirectoryEntry> {
    const person = await findColleague(this.account, address);
    if (!person) throw new Failure('recording_no_account');
    if (person.id === this.user) throw new Failure('recording_own');
    return person;
  }

  /** Returns the KMS resource of an own recording, and the authorizations of the other accounts. */
  private async readResource(entry: Entry): Promise<{ uri: string; readers: Map<string, Authorization>; own: Authorization | undefined }> {
    await this.open(entry); // proves that the resource is that of a recording
    const { uri, moderated, authorizations } = await this.account.keys.resource(`/resources/${entry.id}`);
    if (!moderated || entry.owner !== this.user) throw new Failure('recording_damaged', 'the resource is not that of an own recording');
    const readers = new Map(authorizations.map((a) => [stripDomain(a.authId, uri), a]));
    const own = readers.get(this.user);
    readers.delete(this.user);
    return { uri, readers, own };
  }

  // Keeps the KMS from making a viewer the moderator when the owner leaves.
  private async markRecording(uri: string): Promise<void> {
    await this.account.keys.markResource(uri, 'recording');
  }
}

export async function openSource(id: string, download: boolean): Promise<VideoSource> {
  const open = () => retry(() => callEntry<{ ticket: string; bytes: number }>(id, 'open', { download })).catch(explainRefusal);
  const { ticket: first, bytes } = await open();
  let ticket = first;
  const readOnce = async (from: number, to: number, signal: AbortSignal, mayRenew = true): Promise<Bytes> => {
    const lost = (e: unknown): never => { throw new Failure(signal.aborted ? 'cancelled' : 'network', String(e)); };
    const response = await fetch(`${libraryPath}/${encodeURIComponent(id)}/video`, {
      headers: { authorization: `Bearer ${ticket}`, range: `bytes=${from}-${to - 1}` }, credentials: 'omit', cache: 'no-store',
      signal: combineSignals([signal, AbortSignal.timeout(rangeTimeoutMs)]),
    }).catch(lost);
    if (response.status === 401 && mayRenew) {
      const renewed = await open();
      if (renewed.bytes !== bytes) throw new Failure('recording_replaced');
      ticket = renewed.ticket;
      return readOnce(from, to, signal, false);
    }
    if (response.status !== 206) {
      void response.body?.cancel();
      const codes: Record<number, string> = { 401: 'unauthorized', 404: 'recording_gone', 409: 'recording_replaced', 410: 'recording_missing', 416: 'recording_damaged' };
      throw new Failure(codes[response.status] ?? 'unavailable', `status ${response.status}`);
    }
    const data = new Uint8Array(await response.arrayBuffer().catch(lost));
    if (data.length !== to - from) throw new Failure('recording_damaged', 'the file is shorter than its index says');
    return data;
  };
  return { bytes, read: (from, to, signal) => retry(() => readOnce(from, to, signal)) };
}
