// Meetings with encrypted titles, and the user's connection to the calendar connector (docs/reference/calendar.md).

import { random } from '../account/device';
import type { Messaging } from '../schema';
import type { Context, Plaintext } from './envelope';
import type { Services } from './services';
import type { Space } from './space';
import { retry } from './transport';
import { domainOf } from './wire';
import type { Sealed } from './wire';

/** The name of the connector, and the type of its consent. */
export const calendarService = 'caldav';

export interface Agenda { readonly title: string; readonly agenda: string }

/** The title is empty if it was deleted or cannot be decrypted. */
export type TitledMeeting = Messaging['CalendarMeeting'] & Agenda;

export interface ConnectionSettings {
  readonly server: string;
  readonly user: string;
  readonly password: string;
  readonly calendar: string;
  readonly name: string;
  readonly addresses: readonly string[];
  readonly timeZone: string;
}

export interface Connection extends Pick<ConnectionSettings, 'user' | 'calendar' | 'name'> {
  /** `pending` until the connector has reported. */
  readonly state: string;
  readonly notices: readonly { title: string; reason: string }[];
  readonly resource: string;
}

const readText = (plaintext: Plaintext | null, name: string): string => (typeof plaintext?.[name] === 'string' ? plaintext[name] : '');

const formatResource = ({ backend }: Services, id: string): string => `kms://${domainOf(backend.account)}/resources/${id}`;

function openContent(services: Services, resource: string, context: Pick<Context, 'purpose' | 'message'> & { sender?: string }, sealed: Sealed): Promise<Plaintext | null> {
  return services.backend.keyring.open({ scope: 'agenda', resource: formatResource(services, resource), sender: services.backend.account, ...context }, sealed);
}

/** Returns the meetings of the user's spaces and calendar events, the next one first. */
export async function listTitledMeetings(services: Services): Promise<TitledMeeting[]> {
  const { meetings, connection } = await services.transport.call<Messaging['Calendar']>('GET', '/calendar');
  return Promise.all(meetings.map(async (meeting) => {
    const { space: resource = connection?.resource, sender, room, content } = meeting;
    const plaintext = resource && content ? await openContent(services, resource, { purpose: 'agenda', sender, message: room }, content) : null;
    return { ...meeting, title: readText(plaintext, 'title'), agenda: readText(plaintext, 'agenda') };
  }));
}

/** Places a meeting in a space. `sequence` is the user's message that announces it. */
export async function saveAgenda({ transport }: Services, space: Space, room: string, sequence: number, { title, agenda }: Agenda): Promise<void> {
  await retry(space.writer.prepare({ scope: 'agenda', purpose: 'agenda', message: room }, { title, agenda },
    (content, epoch) => transport.attempt('PUT', `/calendar/meetings/${space.id}/${room}`, { epoch, sequence, content })));
}

export async function loadConnection(services: Services): Promise<Connection | null> {
  const { connection } = await services.transport.call<Messaging['Calendar']>('GET', '/calendar');
  if (!connection) return null;
  const { resource, content, content: { key } } = connection;
  const settings = await openContent(services, resource, { purpose: 'calendar-connection' }, content);
  const stored = await openContent(services, resource, { purpose: 'calendar-report' }, { key, data: connection.report ?? '' });
  const report = readText(stored, 'connection') === readText(settings, 'id') ? stored : null;
  const notices = Array.isArray(report?.['notices']) ? report['notices'] as Plaintext[] : [];
  return {
    resource, user: readText(settings, 'user'), calendar: readText(settings, 'calendar'), name: readText(settings, 'name'),
    state: settings ? readText(report, 'state') || 'pending' : 'reconnect',
    notices: notices.map((notice) => ({ title: readText(notice, 'title'), reason: readText(notice, 'reason') })),
  };
}

/** Keeps the previous key, and with it the connector's records, if the KMS shows that no other user or service has had it. */
async function chooseResource(services: Services, previous: Connection | null): Promise<{ uri: string; currentKeyUri?: string }> {
  const { kms } = services.backend;
  const resource = previous && previous.state !== 'reconnect' ? await kms.resource(formatResource(services, previous.resource)) : null;
  const isPrivate = resource?.authorizations.length === 1 && resource.keyUris.length === 1 && resource.reservedFor === calendarService;
  return isPrivate ? resource : kms.createResource({ moderated: true, count: 1, reservedFor: calendarService });
}

export async function saveConnection(services: Services, settings: ConnectionSettings, previous: Connection | null): Promise<void> {
  const { keyring, account } = services.backend;
  const { uri, currentKeyUri = '' } = await chooseResource(services, previous);
  const content = await keyring.seal({ scope: 'agenda', purpose: 'calendar-connection', resource: uri, key: currentKeyUri, sender: account }, { ...settings, id: random() });
  await services.transport.call('PUT', '/calendar/connection', { resource: uri.split('/').pop(), content });
}
