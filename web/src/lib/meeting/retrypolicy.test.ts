import { expect, test } from 'vitest';
import { Failure } from '../api';
import { decideRetry, noRetries, rejoinForMs } from './retrypolicy';
import type { FailedAttempt, JoinMode, RetryHistory, RetryStep } from './retrypolicy';
import type { Over } from './state';

const refuse = (code: string, retryAfterMs = 0, cause = ''): Failure => new Failure(code, 'database is unavailable', retryAfterMs, cause);
const retry = (delayMs: number, countdown?: 'overload' | 'database'): RetryStep => ({ next: 'retry', delayMs, countdown });
const stop = (over: Over, code?: string): RetryStep => ({ next: 'stop', outcome: { over, code } });

const takeover = refuse('unavailable', 200);
const overload = refuse('too_many', 3000);
const outage = refuse('unavailable', 2000, 'database-unavailable');
const network = refuse('network');
const timeout = { attemptMs: 6000 };

type Given = Partial<FailedAttempt & RetryHistory>;

function decide(mode: JoinMode, failure: Failure, given: Given = {}, random = 0.5): [RetryStep, RetryHistory] {
  const { wasWaiting = false, attemptMs = 50, totalMs = 50, ...history } = given;
  return decideRetry({ mode, failure, wasWaiting, attemptMs, totalMs }, Object.freeze({ ...noRetries, ...history }), () => random);
}

test.each<[string, JoinMode, Failure, Given, RetryStep, Partial<RetryHistory>]>([
  ['the lobby', 'join', refuse('lobby'), {}, { next: 'knock' }, {}],
  ['the lobby', 'rejoin', refuse('lobby'), {}, { next: 'knock' }, {}],
  ['a takeover', 'join', takeover, {}, retry(200), { briefRetries: 1 }],
  ['a long takeover', 'join', takeover, { briefRetries: 5 }, retry(4000), { briefRetries: 6 }],
  ['an endless takeover', 'patient', takeover, { briefRetries: 6 }, stop('failed', 'unavailable'), { briefRetries: 6 }],
  ['an endless takeover', 'rejoin', takeover, { briefRetries: 6 }, retry(300), { backoffs: 1 }],
  ['a rate limit', 'patient', refuse('rate_limited', 200), {}, stop('failed', 'rate_limited'), {}],
  ['a rate limit', 'rejoin', refuse('rate_limited', 9000), {}, retry(9000), { backoffs: 1 }],

  ['a timeout', 'join', network, timeout, retry(0), { timeouts: 1 }],
  ['the third timeout', 'join', network, { ...timeout, timeouts: 2 }, stop('failed', 'network'), { timeouts: 2 }],
  ['the third timeout', 'rejoin', network, { ...timeout, timeouts: 2 }, retry(300), { backoffs: 1 }],
  ['a refused connection', 'patient', network, {}, stop('failed', 'network'), {}],
  ['a refused connection', 'rejoin', network, { backoffs: 2 }, retry(2000), { backoffs: 3 }],
  ['a lobby that gave up', 'join', network, { ...timeout, wasWaiting: true }, stop('failed', 'network'), {}],
  ['a lobby that gave up', 'rejoin', network, { ...timeout, wasWaiting: true }, retry(300), { backoffs: 1 }],

  ['an overload', 'join', overload, {}, stop('failed', 'too_many'), {}],
  ['an overload', 'patient', overload, {}, retry(3300, 'overload'), {}],
  ['an overload', 'rejoin', overload, {}, retry(3300, 'overload'), { backoffs: 1 }],
  ['a restart', 'rejoin', overload, { isRestarting: true }, retry(3000), { backoffs: 1, isRestarting: true }],

  ['an outage', 'join', outage, {}, stop('failed', 'unavailable'), {}],
  ['an outage', 'patient', outage, {}, retry(2200, 'database'), { outageRetryMs: 2000 }],
  ['an outage without a cause', 'patient', refuse('unavailable', 2000), {}, retry(2200, 'overload'), {}],
  ['no network in an outage', 'patient', network, { outageRetryMs: 2000 }, retry(2200, 'database'), { outageRetryMs: 2000 }],
  ['a refusal after an outage', 'patient', refuse('room_full'), { outageRetryMs: 2000 }, stop('failed', 'room_full'), {}],
  ['an outage after a restart', 'rejoin', outage, { isRestarting: true }, retry(2200, 'database'), { backoffs: 1 }],

  ['a replaced link', 'patient', refuse('room_closed', 0, 'link-replaced'), {}, stop('failed', 'link_replaced'), {}],
  ['a replaced link', 'rejoin', refuse('room_closed', 0, 'link-replaced'), {}, stop('ended', 'link-replaced'), {}],
  ['a closed room', 'rejoin', refuse('room_closed'), {}, stop('ended'), {}],
  ['an unknown room', 'rejoin', refuse('not_found'), {}, stop('failed', 'not_found'), {}],
  ['a missed end', 'rejoin', refuse('meeting_ended'), {}, stop('ended'), {}],
  ['a missed removal', 'rejoin', refuse('removed', 0, 'device-wiped'), {}, stop('removed', 'device-wiped'), {}],
  ['a later rejoin', 'rejoin', refuse('conflict', 0, 'replaced'), {}, stop('replaced'), {}],
  ['a lock', 'rejoin', refuse('room_locked'), {}, stop('failed', 'room_locked'), {}],
  ['a denial', 'rejoin', refuse('turned_away'), { wasWaiting: true }, stop('failed', 'turned_away'), {}],
  ['an expired token', 'rejoin', refuse('token_expired'), {}, retry(300), { backoffs: 1 }],
  ["an application's expired token", 'rejoin', refuse('token_expired', 0, 'application-token'), {}, stop('failed', 'application_token'), {}],
  ['an unknown cause', 'rejoin', refuse('forbidden', 0, 'of-a-later-version'), {}, stop('failed', 'forbidden'), {}],
  ['the last chance', 'rejoin', network, { totalMs: rejoinForMs }, retry(300), { backoffs: 1 }],
  ['five minutes', 'rejoin', network, { totalMs: rejoinForMs + 1 }, stop('failed', 'network'), {}],
])('%s (%s)', (_, mode, failure, given, step, history) => {
  expect(decide(mode, failure, given)).toEqual([step, { ...noRetries, ...history }]);
});

test('a countdown is never shorter than the server has asked, and at most a fifth longer', () => {
  expect([0, 1].map((random) => decide('patient', overload, {}, random)[0])).toEqual([retry(3000, 'overload'), retry(3600, 'overload')]);
});
