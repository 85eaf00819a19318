// The calls that this page knows: the account's recent ones, and those of the cards that it has shown.

import { failureOf } from '../../../lib/api';
import type { MessagingClient } from '../../../lib/messaging/client';
import { isSpaceId } from '../../../lib/messaging/wire';
import { Call } from './call';
import type { CallState } from './call';

const maxRecent = 50;
/** Each space of another installation takes a request, so only the most recently active are asked. */
const maxForeignSpaces = 20;

export class CallLog {
  loaded = false;
  /** The error code of the last attempt to load the list. */
  error = '';
  private readonly client: MessagingClient;
  private readonly signal: AbortSignal;
  private readonly calls = new Map<string, Call>();

  constructor(client: MessagingClient, signal: AbortSignal) {
    this.client = client;
    this.signal = signal;
    client.eventListeners.add((event) => {
      if (event.type === 'call') this.getCall(event.space, event.sequence).refresh();
      else if (event.type === 'resync') void this.reload();
    });
    client.on('message', (space, message) => {
      if (message.content?.call?.kind !== 'card' && !this.calls.has(`${space.id}/${message.sequence}`)) return;
      const call = this.getCall(space.id, message.sequence);
      if (call.state && !call.ownState && call.card?.id !== message.id) call.watchOnce(); // it may have been replaced
      call.card = message;
      if (message.deleted) call.refresh();
      client.services.changed();
    });
    let connected = false;
    const followConnection = (): void => {
      if (client.connected && !connected) void this.reload();
      connected = client.connected;
    };
    client.on('change', followConnection);
    followConnection();
  }

  getCall(space: string, sequence: number): Call {
    const key = `${space}/${sequence}`;
    const call = this.calls.get(key) ?? new Call(this.client, space, sequence, this.signal);
    this.calls.set(key, call);
    return call;
  }

  /** Returns the matching calls of the account's spaces. */
  selectCalls(matches: (call: Call) => unknown): Call[] {
    return [...this.calls.values()].filter((call) => matches(call) && call.space);
  }

  /** Returns the calls in which the user is a party, the newest first. */
  listRecent(): Call[] {
    const startOf = (call: Call): number => Date.parse(call.state?.started ?? '');
    return this.selectCalls((call) => call.ownState).sort((a, b) => startOf(b) - startOf(a)).slice(0, maxRecent);
  }

  listUnseen(): Call[] {
    return this.selectCalls((call) => call.state?.unseen);
  }

  /** Clears the badge of missed calls on all devices, for one space or for all. */
  acknowledgeMissed(space?: string): void {
    for (const call of this.listUnseen()) if (!space || call.spaceId === space) call.change('acknowledge').catch(() => undefined); // the badge stays
  }

  async reload(): Promise<void> {
    for (const call of this.selectCalls(({ state, failed }) => failed || state?.active)) call.refresh();
    for (const { id } of this.client.spaces.filter((space) => space.info.host).slice(0, maxForeignSpaces)) {
      this.loadList(id).catch(() => undefined); // the installation is unreachable, or has no calls
    }
    this.error = await this.loadList('').then(() => '', (e: unknown) => failureOf(e).code);
    this.loaded = true;
    this.client.services.changed();
  }

  private async loadList(space: string): Promise<void> {
    const { calls } = await this.client.services.transport.call<{ calls: CallState[] }>('GET', `${space && `/spaces/${space}`}/calls?limit=${maxRecent}`);
    for (const state of calls.slice(0, maxRecent)) {
      if (isSpaceId(state.space) && Number.isSafeInteger(state.sequence)) this.getCall(space || state.space, state.sequence).offerState(state);
    }
    this.refreshUnlisted(space, calls);
  }

  /** Checks the known calls that a list should include but does not. A restore may have lost them. */
  private refreshUnlisted(space: string, listed: readonly CallState[]): void {
    const since = listed.length < maxRecent ? 0 : Date.parse(listed.at(-1)!.started);
    for (const call of this.selectCalls(({ ownState, started }) => ownState && Date.parse(started) > since)) {
      const isCovered = space ? call.spaceId === space : !call.space?.info.host;
      if (isCovered && !listed.some(({ started }) => started === call.started)) call.refresh();
    }
  }
}
