import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Failure, failureOf } from '../api';
import { createStore } from '../store';
import { reduce } from './reducer';
import { rejoinForMs } from './retrypolicy';
import type { Outcome } from './retrypolicy';
import { Session } from './session';
import type { Cancellation, JoinAttempt, Phase } from './session';
import { initialState } from './state';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const elapse = (ms = 0): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);
const overload = new Failure('too_many', '', 3000);
const outage = new Failure('unavailable', '', 2000, 'database-unavailable');
const departureOf = ({ signal }: JoinAttempt): string | undefined => (signal.reason as Cancellation | undefined)?.departure;

/** A session whose server is the test. Its attempts and knocks ignore their signals, so that they can answer late. */
class Stage {
  readonly store = createStore(initialState('Ann', 'en'), reduce);
  readonly attempts: (JoinAttempt & { reject(failure: Failure): void })[] = [];
  readonly knocks: { signal: AbortSignal; resolve(pass: string): void; reject(failure: Failure): void }[] = [];
  readonly outcomes: Outcome[] = [];
  rejoins = 0;
  /** How the latest join has settled. */
  result = '';
  readonly session = new Session({
    connect: (attempt) => new Promise((_, reject) => this.attempts.push({ ...attempt, reject })),
    knock: (signal) => new Promise((resolve, reject) => {
      this.knocks.push({ signal, resolve, reject });
      this.store.dispatch({ type: 'lobby', lobby: 'hosted' });
    }),
    dispatch: (action) => this.store.dispatch(action),
    rejoined: () => this.rejoins++,
    ended: (outcome) => this.outcomes.push(outcome),
  }, () => 0);

  get attempt(): Stage['attempts'][number] {
    return this.attempts.at(-1)!;
  }

  join(mode: 'join' | 'patient' = 'patient'): void {
    this.session.join(mode).then(() => { this.result = 'joined'; }, (e: unknown) => { this.result = failureOf(e).code; });
  }

  async refuse(failure: Failure | string): Promise<void> {
    this.attempt.reject(typeof failure === 'string' ? new Failure(failure) : failure);
    await elapse();
  }

  async accept(): Promise<void> {
    this.attempt.accept();
    await elapse();
  }

  async enter(): Promise<void> {
    this.join();
    await this.accept();
  }

  async startRejoin(): Promise<void> {
    await this.enter();
    this.session.rejoin(0);
    await elapse();
  }
}

let stage: Stage;
beforeEach(() => { stage = new Stage(); });

describe('a join', () => {
  test('is joined as soon as it is accepted, and its signal stays in force', async () => {
    stage.join();
    expect(stage.session.phase).toBe('joining');
    stage.attempt.accept();
    expect(stage.session.phase).toBe('joined');
    await elapse();
    expect([stage.result, stage.attempt.signal.aborted, stage.attempt.isRejoin, stage.rejoins]).toEqual(['joined', false, false, 0]);
  });

  test('that is refused rejects, and ends nothing', async () => {
    stage.join();
    await stage.refuse('room_locked');
    expect([stage.result, stage.session.phase, stage.outcomes]).toEqual(['room_locked', 'idle', []]);
  });

  test('waits in the lobby, and keeps its admission through a takeover', async () => {
    stage.join();
    await stage.refuse('lobby');
    expect(stage.session.phase).toBe('waiting');
    stage.knocks[0]!.resolve('pass');
    await elapse();
    expect([stage.session.phase, stage.store.get().lobby]).toEqual(['joining', '']);
    await stage.refuse(new Failure('unavailable', '', 200));
    await elapse(200);
    expect(stage.attempts.map(({ admission }) => admission)).toEqual([undefined, 'pass', 'pass']);
  });

  test('ends when the room closes during the wait', async () => {
    stage.join();
    await stage.refuse('lobby');
    stage.knocks[0]!.reject(new Failure('room_closed'));
    await elapse();
    expect([stage.result, stage.session.phase, stage.store.get().lobby]).toEqual(['room_closed', 'idle', '']);
  });

  test('that times out gets two more attempts, with more time', async () => {
    stage.join('join');
    for (let i = 0; i < 3; i++) {
      await elapse(6000);
      await stage.refuse('network');
    }
    expect([stage.result, stage.attempts.map(({ openTimeoutMs }) => openTimeoutMs)]).toEqual(['network', [undefined, 15_000, 15_000]]);
  });

  test('counts down the delay of an overloaded server', async () => {
    stage.join();
    await stage.refuse(overload);
    const shown = [];
    for (let i = 0; i < 4; i++) {
      shown.push([stage.store.get().retryInSeconds, stage.attempts.length]);
      await elapse(1000);
    }
    expect(shown).toEqual([[3, 1], [2, 1], [1, 1], [0, 2]]);
  });

  test('shows an outage without a break until it is accepted', async () => {
    stage.join();
    for (const failure of [outage, new Failure('network')]) {
      await stage.refuse(failure);
      await elapse(2000);
      expect(stage.store.get()).toMatchObject({ retryInSeconds: 1, awaitsDatabase: true });
    }
    await stage.accept();
    expect([stage.result, stage.store.get().retryInSeconds]).toEqual(['joined', 0]);
  });

  test('cancels an earlier one, whose late refusal does not disturb it', async () => {
    stage.join();
    const first = stage.attempt;
    stage.join();
    first.reject(new Failure('room_closed'));
    await elapse();
    expect([stage.result, first.signal.aborted, stage.session.phase]).toEqual(['interrupted', true, 'joining']);
    await stage.accept();
    expect(stage.result).toBe('joined');
  });

  test('resolves even if the connection is lost in the same turn', async () => {
    stage.join();
    stage.attempt.accept();
    stage.session.rejoin(0);
    await elapse();
    expect([stage.result, stage.session.phase]).toEqual(['joined', 'rejoining']);
  });
});

describe('a rejoin', () => {
  test('closes the connection at once, and joins after its delay', async () => {
    await stage.enter();
    stage.session.rejoin(1000);
    expect([departureOf(stage.attempt), stage.store.get().link]).toEqual(['return', 'rejoining']);
    await elapse(999);
    expect(stage.attempts).toHaveLength(1);
    await elapse(1);
    await stage.accept();
    expect([stage.attempt.isRejoin, stage.session.phase, stage.rejoins]).toEqual([true, 'joined', 1]);
  });

  test('says nothing to a restarting server, and shows the restart until the server answers', async () => {
    await stage.enter();
    stage.session.rejoin(0, true);
    expect(departureOf(stage.attempt)).toBe('silent');
    await elapse();
    await stage.refuse(overload);
    expect(stage.store.get()).toMatchObject({ link: 'closing', retryInSeconds: 0 });
    await elapse(3000);
    await stage.refuse(outage);
    expect(stage.store.get()).toMatchObject({ link: 'rejoining', retryInSeconds: 2, awaitsDatabase: true });
  });

  test('is not restarted by a second cause', async () => {
    await stage.startRejoin();
    stage.session.rejoin(0);
    await elapse(1000);
    expect([stage.attempts.length, stage.attempt.signal.aborted]).toEqual([2, false]);
  });

  test('returns from the lobby to rejoining', async () => {
    await stage.startRejoin();
    await stage.refuse('lobby');
    stage.knocks[0]!.resolve('pass');
    await elapse();
    expect([stage.session.phase, stage.attempt.isRejoin, stage.attempt.admission]).toEqual(['rejoining', true, 'pass']);
  });

  test('ends with the cause of a final refusal', async () => {
    await stage.startRejoin();
    await stage.refuse(new Failure('removed', '', 0, 'signed-out'));
    expect([stage.session.phase, stage.outcomes]).toEqual(['ended', [{ over: 'removed', code: 'signed-out' }]]);
  });

  test('gives up after five minutes', async () => {
    await stage.startRejoin();
    const startedAt = Date.now();
    for (await stage.refuse('network'); stage.outcomes.length === 0; await stage.refuse('network')) await vi.advanceTimersToNextTimerAsync();
    expect(Date.now() - startedAt - rejoinForMs).toBeGreaterThan(0);
    expect(Date.now() - startedAt - rejoinForMs).toBeLessThanOrEqual(4000);
    expect([stage.outcomes, vi.getTimerCount()]).toEqual([[{ over: 'failed', code: 'network' }], 0]);
  });
});

describe('while ending', () => {
  test('the connection stays, and its loss starts no other', async () => {
    await stage.enter();
    stage.session.beginLeaving();
    expect(stage.attempt.signal.aborted).toBe(false);
    stage.session.rejoin(0);
    await elapse(60_000);
    expect([stage.session.phase, departureOf(stage.attempt), stage.attempts.length]).toEqual(['ending', 'leave', 1]);
  });

  test('a rejoin in progress is canceled', async () => {
    await stage.startRejoin();
    stage.session.beginLeaving();
    expect([stage.session.phase, stage.attempt.signal.aborted]).toEqual(['idle', true]);
  });
});

const situations: [string, Phase, () => Promise<unknown>][] = [
  ['an attempt', 'joining', () => Promise.resolve(stage.join())],
  ['a takeover', 'joining', () => { stage.join(); return stage.refuse(new Failure('unavailable', '', 500)); }],
  ['a countdown', 'joining', () => { stage.join(); return stage.refuse(overload); }],
  ['an attempt in an outage', 'joining', async () => { stage.join(); await stage.refuse(outage); await elapse(2000); }],
  ['the lobby', 'waiting', () => { stage.join(); return stage.refuse('lobby'); }],
  ['the meeting', 'joined', () => stage.enter()],
  ['the delay of a rejoin', 'rejoining', async () => { await stage.enter(); stage.session.rejoin(1000); }],
  ['the attempt of a rejoin', 'rejoining', () => stage.startRejoin()],
  ['the backoff of a rejoin', 'rejoining', async () => { await stage.startRejoin(); await stage.refuse('network'); }],
  ['the lobby of a rejoin', 'waiting', async () => { await stage.startRejoin(); await stage.refuse('lobby'); }],
  ['the delivery of queued data', 'ending', async () => { await stage.enter(); stage.session.beginLeaving(); }],
];

const lateReplies: [string, () => void][] = [
  ['an admission', () => { stage.attempt.accept(); stage.knocks.at(-1)?.resolve('pass'); }],
  ['a refusal', () => { stage.attempt.reject(overload); stage.knocks.at(-1)?.reject(new Failure('room_closed')); }],
  ['a lost connection', () => stage.session.rejoin(0)],
  ['a removal', () => stage.session.end({ over: 'removed' })],
];

describe.each(situations)('in %s', (_, phase, arrange) => {
  describe.each<[Phase, () => void, Outcome[]]>([
    ['idle', () => stage.session.leave(), []],
    ['ended', () => stage.session.end({ over: 'ended' }), [{ over: 'ended' }]],
  ])('the change to %s', (next, cancel, outcomes) => {
    test.each(lateReplies)('cancels everything at once, and ignores %s that comes late', async (_reply, reply) => {
      await arrange();
      expect(stage.session.phase).toBe(phase);
      const result = stage.result || 'interrupted';
      const counts = [stage.attempts.length, stage.knocks.length];
      cancel();
      const state = stage.store.get();
      expect(state).toMatchObject({ lobby: '', retryInSeconds: 0 });
      expect([...stage.attempts, ...stage.knocks].every(({ signal }) => signal.aborted)).toBe(true);
      await elapse();
      expect([stage.result, vi.getTimerCount()]).toEqual([result, 0]);

      reply();
      await elapse(2 * rejoinForMs);
      expect([stage.session.phase, stage.outcomes, stage.rejoins]).toEqual([next, outcomes, 0]);
      expect([stage.attempts.length, stage.knocks.length]).toEqual(counts);
      expect(stage.store.get()).toBe(state);
    });
  });
});

test('the late end of an abandoned knock leaves the next wait alone', async () => {
  stage.join();
  await stage.refuse('lobby');
  stage.join();
  await stage.refuse('lobby');
  stage.knocks[0]!.resolve('pass');
  await elapse();
  expect([stage.session.phase, stage.store.get().lobby, stage.attempts.length]).toEqual(['waiting', 'hosted', 2]);
});

test.each([[false, 'leave'], [true, 'return']])('leave(%s) tells the connection to %s', async (returning, departure) => {
  await stage.enter();
  stage.session.leave(returning);
  expect(departureOf(stage.attempt)).toBe(departure);
});
