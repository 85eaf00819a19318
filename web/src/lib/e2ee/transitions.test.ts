import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { reduce } from '../meeting/reducer';
import { initialState } from '../meeting/state';
import { createStore } from '../store';
import type { EncryptionState } from '../wire';
import type { SendMode } from './frames';
import { SendConsent } from './sendconsent';
import { Transitions } from './transitions';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp(asksUser = false) {
  const store = createStore(initialState('', 'en'), reduce);
  const consent = new SendConsent(store, asksUser);
  const worker = { sends: 'nothing' as SendMode, accepts: false };
  const transitions = new Transitions({
    setSendMode: async (mode) => { worker.sends = mode; },
    acceptPlaintext: async (accept) => { worker.accepts = accept; },
  }, consent, () => {});
  consent.onChange(() => void transitions.applySendMode());
  const step = (phase: EncryptionState['phase'], epoch: number, plaintext = false) =>
    transitions.follow({ policy: 'preferred', step: 0, phase, epoch, fallback: plaintext ? [{ kind: 'whip' }] : [] });
  return { transitions, step, consent, pending: () => store.get().consent.pending, now: () => ({ ...worker, mode: transitions.mode }) };
}

test('a sender changes keys at execute, and sends nothing without the key', async () => {
  const { transitions, step, now } = setUp();
  await step('execute', 4);
  expect(now()).toEqual({ sends: 'nothing', accepts: false, mode: 'starting' });
  await transitions.entered(5);
  await step('prepare', 5);
  expect(now().sends).toBe('nothing');
  await step('execute', 5);
  expect(now()).toEqual({ sends: 5, accepts: false, mode: 'encrypted' });
  await transitions.entered(6);
  expect(now().sends).toBe(5);
  await step('execute', 7);
  expect(now()).toEqual({ sends: 'nothing', accepts: false, mode: 'starting' });
});

test('the node cannot keep a sender on an old epoch', async () => {
  const { transitions, step, now } = setUp();
  await transitions.entered(1);
  await step('execute', 1);
  await transitions.entered(2);
  await vi.advanceTimersByTimeAsync(5000);
  expect(now().sends).toBe(2);
  await step('execute', 1);
  expect(now().sends).toBe(2);
});

test('plaintext is accepted before it is sent, and the lock returns only when it is refused again', async () => {
  const { transitions, step, now } = setUp();
  await transitions.entered(1);
  await step('execute', 1);
  await step('prepare', 1, true);
  expect(now()).toEqual({ sends: 1, accepts: true, mode: 'fallback' });
  await step('execute', 1, true);
  expect(now().sends).toBe('plaintext');
  await step('execute', 1);
  expect(now()).toEqual({ sends: 1, accepts: true, mode: 'fallback' });
  await vi.advanceTimersByTimeAsync(1000);
  expect(now()).toEqual({ sends: 1, accepts: false, mode: 'encrypted' });
});

test('the lock stays open until the worker has stopped accepting plaintext', async () => {
  let confirm!: () => void;
  const refused = new Promise<void>((resolve) => { confirm = resolve; });
  const consent = new SendConsent(createStore(initialState('', 'en'), reduce), false);
  const transitions = new Transitions({ setSendMode: async () => {}, acceptPlaintext: async (accept) => (accept ? undefined : refused) }, consent, () => {});
  await transitions.entered(1);
  for (const fallback of [[{ kind: 'whip' as const }], []]) await transitions.follow({ policy: 'preferred', step: 0, phase: 'execute', epoch: 1, fallback });
  await vi.advanceTimersByTimeAsync(5000);
  expect(transitions.mode).toBe('fallback');
  confirm();
  await vi.advanceTimersByTimeAsync(0);
  expect(transitions.mode).toBe('encrypted');
});

test('a new fallback cancels the end of the previous one', async () => {
  const { step, now } = setUp();
  await step('execute', 0, true);
  await step('execute', 0);
  await step('execute', 0, true);
  await vi.advanceTimersByTimeAsync(2000);
  expect(now()).toEqual({ sends: 'plaintext', accepts: true, mode: 'fallback' });
});

test('a fallback stops all sending until the user agrees, and the agreement ends when encryption returns', async () => {
  const { transitions, step, consent, pending, now } = setUp(true);
  await transitions.entered(1);
  await step('execute', 1);
  for (let fallbacks = 0; fallbacks < 2; fallbacks++) {
    await step('prepare', 1, true);
    expect(now()).toEqual({ sends: 'nothing', accepts: true, mode: 'fallback' });
    await step('execute', 1, true);
    expect(now().sends).toBe('nothing');
    const shown = pending();
    consent.agree(shown);
    expect(now().sends).toBe('plaintext');
    await step('execute', 1);
    expect(now().sends).toBe(1);
    consent.agree(shown); // a late answer
  }
});

test('an agreement at joining does not outlast a first state that is encrypted', async () => {
  const encrypted = setUp(true);
  encrypted.consent.setAgreedAtJoin(true);
  await encrypted.step('prepare', 1);
  await encrypted.step('execute', 1, true);
  expect(encrypted.now().sends).toBe('nothing');

  const unencrypted = setUp(true);
  unencrypted.consent.setAgreedAtJoin(true);
  await unencrypted.step('execute', 0, true);
  expect(unencrypted.now().sends).toBe('plaintext');
});

test('a confirmation covers one fallback, of its cause, for a limited time', async () => {
  const { step, consent, now } = setUp(true);
  const confirm = async (cause: 'whip' | 'recording', answer: boolean) => {
    const confirmed = consent.confirmFallback(cause);
    consent.answerConfirmation(answer);
    expect(await confirmed).toBe(answer);
  };
  const sendsInFallback = async () => {
    await step('execute', 0, true);
    const { sends } = now();
    await step('execute', 0);
    return sends;
  };
  await confirm('whip', false);
  expect(await sendsInFallback()).toBe('nothing');
  await confirm('recording', true);
  expect(await sendsInFallback()).toBe('nothing');
  await confirm('whip', true);
  expect(await sendsInFallback()).toBe('plaintext');
  expect(await sendsInFallback()).toBe('nothing');
  await confirm('whip', true);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(await sendsInFallback()).toBe('nothing');
});

test('any other reason holds encrypted media too, and each needs its own agreement', async () => {
  const { transitions, step, consent, pending, now } = setUp(true);
  await transitions.entered(1);
  await step('execute', 1);
  consent.require('uncertified', [{ id: 'a', name: 'A' }]);
  const shown = pending();
  consent.require('uncertified', [{ id: 'a', name: 'A' }, { id: 'b', name: 'B' }]);
  consent.agree(shown);
  expect(now().sends).toBe('nothing');
  consent.require('uncertified', [{ id: 'a', name: 'A' }]);
  expect(now().sends).toBe(1);
});

test('an agreement ends when the lock closes, even if the node has sent no valid state', async () => {
  const { transitions, step, consent, now } = setUp(true);
  consent.setAgreedAtJoin(true);
  await transitions.entered(1);
  await vi.advanceTimersByTimeAsync(5000);
  expect(now().mode).toBe('encrypted');
  await step('execute', 1, true);
  expect(now().sends).toBe('nothing');
});

test('an action that needed no confirmation agrees to no later fallback', async () => {
  const { step, consent, pending, now } = setUp(true);
  await step('execute', 0, true);
  consent.agree(pending());
  expect(await consent.confirmFallback('whip', Infinity)).toBe(true);
  await step('execute', 0);
  await step('execute', 0, true);
  expect(now().sends).toBe('nothing');
});
