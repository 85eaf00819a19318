import assert from 'node:assert/strict';
import type { Page } from 'playwright-core';
import { look } from './page.mjs';
import { until } from './wait.ts';

type MeetingState = Window['sotto']['state'];

export interface Reception {
  readonly frames: number;
  readonly packets: number;
  readonly codec: string;
  readonly width: number;
}

export interface Speaker {
  readonly name: string;
  /** The frequency of the made-up microphone, in hertz. */
  readonly tone: number;
}

/** A page of a browser, and what a test asks of the meeting in it. In Firefox, `page` is Puppeteer's, which has fewer methods. */
export class Person implements Speaker {
  readonly name: string;
  readonly page: Page;
  readonly close: () => Promise<void>;
  tone = 0;

  constructor(name: string, page: Page, close: () => Promise<void>) {
    this.name = name;
    this.page = page;
    this.close = close;
  }

  /** Runs a function in the page. */
  do<Result, Argument = undefined>(run: (argument: Argument) => Result | Promise<Result>, argument?: Argument): Promise<Result> {
    return this.page.evaluate(run as (argument: unknown) => Result | Promise<Result>, argument as unknown);
  }

  /** By `NAME SOURCE`, such as `Ann camera`. */
  readonly received = (): Promise<Record<string, Reception>> => this.do<Record<string, Reception>>(look.received);
  readonly hashes = (): Promise<Record<string, number>> => this.do<Record<string, number>>(look.hashes);
  readonly tones = (): Promise<Record<string, number>> => this.do<Record<string, number>>(look.tones);
  readonly cipher = (): Promise<string> => this.do(look.cipher);
  readonly state = (): Promise<ReturnType<typeof look.state>> => this.do(look.state);
  readonly encryption = (): Promise<MeetingState['encryption']> => this.do(look.encryption);
  readonly ufrag = (): Promise<string | undefined> => this.do(look.ufrag);
  readonly muted = (name: string): Promise<boolean | undefined> => this.do(look.muted, name);
  readonly names = (): Promise<string[]> => this.do(look.names);

  /** Waits in the page for an element with a text, and returns the time at which it came. Begun before, it misses nothing that shows only briefly. */
  meets(selector: string, text = ''): Promise<number> {
    return this.do((wanted) => new Promise<number>((resolve) => {
      const poll = (): void => {
        if ([...document.querySelectorAll(wanted.selector)].some((element) => element.textContent.includes(wanted.text))) resolve(Date.now());
        else setTimeout(poll, 5);
      };
      poll();
    }), { selector, text });
  }

  /** Waits until the video of the others moves and their tones play. */
  async seesAndHears(others: readonly Speaker[]): Promise<void> {
    for (const { name } of others) {
      let last: { hash: number; frames: number } | undefined;
      await until(`${this.name} sees ${name} move`, async () => {
        const hash = (await this.hashes())[name];
        const frames = (await this.received())[`${name} camera`]?.frames ?? 0;
        const before = last;
        if (hash) last = { hash, frames };
        return before && hash && before.hash !== hash && frames > before.frames;
      });
    }
    await until(`${this.name} hears ${others.map(({ name }) => name).join()}`, async () => {
      const heard = await this.tones();
      assert.ok(others.every(({ name, tone }) => Math.abs((heard[name] ?? 0) - tone) <= 12), `heard: ${JSON.stringify(heard)}`);
      return true;
    });
  }
}

/** Returns a link that joins a meeting without the preview. */
export function link(server: { readonly url: string }, room: string, name: string, more = ''): string {
  return `${server.url}/m/${room}?name=${name}&autojoin=1&lang=en${more}`;
}

/** Waits until all are end-to-end encrypted with exactly each other, connectors aside, and show one security code, which it returns. */
export function sameSecurityCode(people: readonly Pick<Person, 'name' | 'encryption'>[]): Promise<string> {
  const names = people.map(({ name }) => name).sort();
  return until(`${names.join()} show one security code`, async () => {
    const all = await Promise.all(people.map((person) => person.encryption()));
    const code = all[0]?.code ?? '';
    for (const status of all) {
      const members = status.members.filter(({ connector }) => !connector).map(({ name }) => name).sort();
      assert.deepEqual({ mode: status.mode, members, code: status.code }, { mode: 'encrypted', members: names, code });
    }
    assert.match(code, /^\d{5}( \d{5}){5}$/);
    return code;
  });
}
