// This page in a frame of another one. Who may have it there the server says
// (frame-ancestors), so whoever speaks from around may. They hand out join tokens
// if they want to, see who is in the meeting, and can turn own devices on and off.

import { Failure, fetchRoomEncryption } from '../../lib/api';
import type { App } from '../app';
import { pageEntry } from '../../lib/meeting/entry';
import type { Entry } from '../../lib/meeting/entry';
import { greeting } from '../../lib/meeting/frame';
import type { FromRoom, Glimpse, ToRoom } from '../../lib/meeting/frame';
import type { State } from '../../lib/meeting/state';

const greetingMs = 5000; // longer than a page takes to greet; a bare frame never does
const tokenMs = 15_000;

export class Surroundings {
  private readonly port: Promise<MessagePort>;
  private readonly waiting = new Map<number, (token: string | null) => void>();
  private asked = 0;
  private app: App | null = null;
  private last: Glimpse | null = null;

  constructor() {
    this.port = new Promise((resolve) => {
      addEventListener('message', (e) => {
        const [port] = e.ports;
        if (e.source !== parent || e.data !== greeting || !port) return;
        port.onmessage = ({ data }: MessageEvent<ToRoom>) => this.heard(data);
        resolve(port);
      });
    });
  }

  /** With the tokens of the page around, if it has some, else by the link. */
  entry(): Entry {
    const page = pageEntry();
    let supplied: string | null = null;
    const token = async (room: string, name: string) => {
      supplied = await this.token();
      return supplied ?? page.token(room, name);
    };
    const previewToken = (room: string) => fetchRoomEncryption(room)
      .then(async ({ applicationOnly }) => (applicationOnly && await this.token()) || '')
      .catch(() => undefined); // the join reports it
    return { ...page, client: 'frame/1', token, previewToken, foreignToken: () => supplied !== null };
  }

  /** Tells the page around how it goes, and does what it wants. */
  follow(app: App): void {
    this.app = app;
    app.store.subscribe((s) => this.tell(s));
    this.tell(app.state);
  }

  private async token(): Promise<string | null> {
    const greeted = await Promise.race([this.port, new Promise<null>((resolve) => setTimeout(resolve, greetingMs, null))]);
    if (!greeted) return null;
    const id = ++this.asked;
    const token = await new Promise<string | null>((resolve) => {
      this.waiting.set(id, resolve);
      setTimeout(resolve, tokenMs, '');
      this.say({ type: 'token', id });
    });
    this.waiting.delete(id);
    if (token !== '') return token;
    // A rejoin retries after a network error, so the meeting outlasts an outage of the application's back end.
    const isRejoining = this.app?.state.screen === 'meeting' || Boolean(this.app?.state.lobby);
    throw new Failure(isRejoining ? 'network' : 'unauthorized', 'the embedding page failed to supply a join token');
  }

  private tell(s: State): void {
    const now = glimpseOf(s);
    const { last } = this;
    if (last && (Object.keys(now) as (keyof Glimpse)[]).every((key) => now[key] === last[key])) return;
    this.last = now;
    this.say({ type: 'state', state: now });
  }

  private say(message: FromRoom): void {
    void this.port.then((port) => port.postMessage(message));
  }

  private heard(message: ToRoom): void {
    if (message.type === 'token') this.waiting.get(message.id)?.(message.token);
    else if (message.type === 'leave') this.app?.leave();
    else void this.app?.set(message.type, message.on);
  }
}

function glimpseOf({ screen, over, problem, me, role, people, own }: State): Glimpse {
  return { screen, over, problem, me, role, people, microphone: own.microphone.on, camera: own.camera.on };
}
