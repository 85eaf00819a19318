// Adds the meetings with encrypted titles to the list of the home page.

import { useContext } from 'preact/hooks';
import type { Plan } from '../../lib/meeting/plan';
import { listTitledMeetings } from '../../lib/messaging/calendar';
import { useQuery } from '../../ui/components/query';
import type { ListedMeeting } from '../meeting/schedule/upcoming';
import { MessagingContext } from '../messages/context';
import { toPlan } from '../messages/meetings/actions';
import { showMeetings } from '../messages/meetings/button';

const refreshMs = 60_000;

/** A decrypted title is only a `label`, because the dialog of a plan sends its `title` to the appliance. */
export function useTitledMeetings(plans: readonly Plan[]): ListedMeeting[] {
  const messaging = useContext(MessagingContext);
  const { data = [] } = useQuery(async () => (messaging ? listTitledMeetings(messaging.client.services) : []), [messaging?.client.account], refreshMs);
  const byRoom = new Map<string, ListedMeeting>(plans.map((plan) => [plan.room, plan]));
  for (const meeting of data) {
    const space = messaging?.client.getSpace(meeting.space ?? '');
    const own = byRoom.get(meeting.room);
    if (messaging && space) byRoom.set(meeting.room, { ...toPlan(meeting), showDetails: () => showMeetings(messaging, space) });
    else if (own && meeting.title) byRoom.set(meeting.room, { ...own, label: meeting.title });
  }
  return [...byRoom.values()].sort((a, b) => a.at - b.at);
}
