// The HTTP calls of the client: open a meeting, get a join token, get one to
// watch. Those of WHEP are in whep.ts.

import type { Cause, CodeReply, CodeRequest, DialIn, FindReply, FindRequest, HTTPError, Meeting, MeetingAccess, MeetingRequest, RoomEncryption, Schedule, ScheduleRequest, ScheduledMeeting, ShareAddress, TokenReply, TokenRequest, WatchReply, WatchRequest } from './wire';

/** A cause that a server sends, or one that the client finds itself. */
export type FailureCause = Cause | 'no-route' | 'timed-out' | 'too-many-mentions';

/** The causes that `Failure.problem` reports in place of the code. */
const problemCauses: readonly FailureCause[] = [
  'e2ee-required', 'e2ee-zero-trust', 'link-replaced', 'room-canceled', 'room-suspended', 'application-only', 'application-token', 'not-permitted',
];

/** An error with a stable code, such as `room_full` or `network`. */
export class Failure extends Error {
  /** The stable error code. Match on this, not on the message. */
  readonly code: string;
  /** How long to wait before retrying, in milliseconds; 0 if the server did not say. */
  readonly retryAfterMs: number;
  /** Tells apart failures that share a code. If it is missing or unknown, go by the code. */
  declare readonly cause?: FailureCause;
  /** What the cause concerns, such as an address. */
  declare readonly subject?: string;

  constructor(code: string, message = '', retryAfterMs = 0, cause = '', subject = '') {
    super(message || code);
    this.name = 'Failure';
    this.code = code;
    this.retryAfterMs = retryAfterMs;
    if (cause) this.cause = cause as FailureCause;
    if (subject) this.subject = subject;
  }

  /** The same as `cause`. */
  get detail(): string | undefined {
    return this.cause;
  }

  /** The code, or a more specific one for some refusals of a meeting. After `misdirected` follows the right address. */
  get problem(): string {
    const { code, cause, subject } = this;
    if (cause === 'misdirected' && subject) return `misdirected ${subject}`;
    return cause && problemCauses.includes(cause) ? cause.replaceAll('-', '_') : code;
  }
}

/** The error of any API: signaling has `message`, and problem details (RFC 9457) have `detail`. */
export interface Refusal {
  readonly code?: string;
  readonly message?: string;
  readonly detail?: string;
  readonly retryAfterMs?: number;
  readonly cause?: string;
  readonly subject?: string;
}

export function convertRefusal({ code = 'internal', message, detail, retryAfterMs, cause, subject }: Refusal): Failure {
  return new Failure(code, message ?? detail, retryAfterMs, cause, subject);
}

export function failureOf(e: unknown): Failure {
  return e instanceof Failure ? e : new Failure('internal', String(e));
}

/** Selects the key of an error's text: its cause, with underscores, if a catalog has a text for that, and otherwise its `problem`. */
export function selectTextCode(error: unknown, hasText: (code: string) => boolean): string {
  const { cause, problem } = failureOf(error);
  const code = cause?.replaceAll('-', '_');
  return code && hasText(code) && !problem.startsWith(code) ? code : problem;
}

const timeoutMs = 10_000;

/** What the server has refused, and with which nonce it wants to see it again; '' if not at all. */
export interface Refused { authorization: string; nonce: string }
/** Headers that show who asks for a path; null for a guest. */
export type Authorize = (method: string, path: string, refused: Refused | null) => Promise<Record<string, string> | null>;
let authorize: Authorize = () => Promise.resolve(null);

/** Has requests that carry no token of their own say who asks. */
export function authorizeBy(by: Authorize): void {
  authorize = by;
}

export function post<T>(path: string, body: object, bearer?: string): Promise<T> {
  return call<T>('POST', path, body, bearer);
}

export async function call<T>(method: string, path: string, body?: object, bearer?: string): Promise<T> {
  if (bearer) return readReply(await send(method, path, body, { authorization: `Bearer ${bearer}` }));
  const refusals: Refused[] = [];
  for (;;) {
    const who = await authorize(method, path.split('?')[0]!, refusals.at(-1) ?? null);
    const response = await send(method, path, body, who);
    if (response.headers.has('sotto-cut-off')) { // the site cannot confirm the account, but may admit guests
      const asGuest = await send(method, path, body, null);
      if (asGuest.status === 401) throw new Failure('site_cut_off');
      return readReply(asGuest);
    }
    // The request is repeated once with a nonce, and once with a new token or, after a sign-out, as a guest.
    const nonce = response.headers.get('dpop-nonce') ?? '';
    if (response.status !== 401 || !who || refusals.some((earlier) => !earlier.nonce === !nonce)) return readReply(response);
    refusals.push({ authorization: who['authorization'] ?? '', nonce });
  }
}

async function send(method: string, path: string, body: object | undefined, who: Record<string, string> | null): Promise<Response> {
  const headers: Record<string, string> = { 'content-type': 'application/json', ...who };
  try {
    return await fetch(path, {
      method,
      headers,
      body: body ? JSON.stringify(body) : null,
      credentials: 'omit',
      signal: AbortSignal.timeout(timeoutMs),
    });
  } catch (e) {
    throw new Failure('network', String(e));
  }
}

async function readReply<T>(response: Response): Promise<T> {
  const text = await response.text().catch(() => '');
  let parsed: unknown = null;
  try {
    parsed = JSON.parse(text);
  } catch {
    // A proxy's page instead of JSON: the status has to do.
  }
  if (text.startsWith('BEGIN:VCALENDAR')) parsed = text;
  if (response.ok && parsed !== null) return parsed as T;
  const error = (parsed as Partial<HTTPError> | null)?.error;
  const retryAfterMs = error?.retryAfterMs || Number(response.headers.get('retry-after')) * 1000 || 0;
  if (error?.code) throw convertRefusal({ ...error, retryAfterMs });
  if (response.status === 401) throw new Failure('unauthorized');
  if (response.status === 403) throw new Failure('forbidden');
  if (response.status === 404) throw new Failure('not_found', '', 0, 'no-route'); // such as a proxy's, while the server restarts
  if (response.status === 429) throw new Failure('rate_limited', '', retryAfterMs);
  // Nothing sensible behind the listener yet or any more: the same as no network.
  throw new Failure(response.status >= 502 ? 'network' : 'internal', `status ${response.status}`, retryAfterMs);
}

/** Creates a room. Like every room of the web client, it is guarded. */
export function openMeeting(ownerToken?: string, request: MeetingRequest = {}): Promise<Meeting> {
  return post<Meeting>('/api/v1/meetings', { guarded: true, privateHostToken: true, ...request }, ownerToken);
}

export function joinToken(room: string, name: string, hostToken?: string): Promise<TokenReply> {
  const request: TokenRequest = hostToken ? { name, hostToken } : { name };
  return post<TokenReply>(`/api/v1/meetings/${encodeURIComponent(room)}/token`, request);
}

/** A short code for the room, to be read aloud; good until then, and for a day at least. */
export async function roomCode(room: string, until = 0): Promise<string> {
  const request: CodeRequest = { until };
  return (await post<CodeReply>(`/api/v1/meetings/${encodeURIComponent(room)}/code`, request)).code;
}

const codeProblems: Record<string, string> = { bad_request: 'meeting_code_invalid', not_found: 'meeting_code_unknown' };

/** The room that a short code stands for. */
export async function findRoom(code: string): Promise<string> {
  const request: FindRequest = { code };
  const { room } = await post<FindReply>('/api/v1/codes', request).catch((e: unknown) => {
    const problem = codeProblems[failureOf(e).code];
    throw problem ? new Failure(problem) : e;
  });
  return room;
}

export function scheduleMeeting(request: ScheduleRequest): Promise<ScheduledMeeting> {
  return post<ScheduledMeeting>('/api/v1/schedule', { guarded: true, ...request });
}

/** The signed-in account's upcoming meetings. */
export async function listScheduled(): Promise<ScheduledMeeting[]> {
  return (await call<Schedule>('GET', '/api/v1/schedule')).meetings;
}

/** The meeting that is scheduled in a room, or an empty list. */
export async function findScheduled(room: string): Promise<ScheduledMeeting[]> {
  return (await call<Schedule>('GET', `/api/v1/meetings/${encodeURIComponent(room)}/schedule`)).meetings;
}

export async function cancelScheduled(room: string): Promise<void> {
  await call('DELETE', `/api/v1/meetings/${encodeURIComponent(room)}/schedule`);
}

export function fetchShareAddress(): Promise<ShareAddress> {
  return call<ShareAddress>('GET', '/api/v1/address');
}

export function fetchRoomEncryption(room: string): Promise<RoomEncryption> {
  return call<RoomEncryption>('GET', `/api/v1/meetings/${encodeURIComponent(room)}/encryption`);
}

export function fetchMeetingAccess(): Promise<MeetingAccess> {
  return call<MeetingAccess>('GET', '/api/v1/access');
}

export function fetchDialIn(): Promise<DialIn> {
  return call<DialIn>('GET', '/api/v1/dial-in');
}

export function watchToken(room: string, hostToken: string): Promise<WatchReply> {
  const request: WatchRequest = { hostToken };
  return post<WatchReply>(`/api/v1/meetings/${encodeURIComponent(room)}/watch-token`, request);
}
