import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { EncryptionState } from '../wire';
import type { SendMode } from './frames';
import { Transitions } from './transitions';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setUp() {
  const worker = { sends: 'nothing' as SendMode, accepts: false };
  const transitions = new Transitions({
    setSendMode: async (mode) => { worker.sends = mode; },
    acceptPlaintext: async (accept) => { worker.accepts = accept; },
  }, () => {});
  const step = (phase: EncryptionState['phase'], epoch: number, plaintext = false) =>
    transitions.follow({ policy: 'preferred', step: 0, phase, epoch, fallback: plaintext ? [{ kind: 'whip' }] : [] });
  return { transitions, step, now: () => ({ ...worker, mode: transitions.mode }) };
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

test('a new fallback cancels the end of the previous one', async () => {
  const { step, now } = setUp();
  await step('execute', 0, true);
  await step('execute', 0);
  await step('execute', 0, true);
  await vi.advanceTimersByTimeAsync(2000);
  expect(now()).toEqual({ sends: 'plaintext', accepts: true, mode: 'fallback' });
});
