// Lists the meetings that the account is invited to, and announces invitations, changes and cancellations.

import { isCovered } from '../../../lib/account/applock';
import { call, failureOf } from '../../../lib/api';
import { trace } from '../../../lib/trace';
import type { Invitation, InvitationReply, Invitations } from '../../../lib/wire';
import { t } from '../../../ui/text/schedule';
import type { ControllerContext } from '../context';
import { acceptMeeting } from './accountschedule';
import type { Plan } from '../../../lib/meeting/plan';

const pollMs = 60_000; // without messaging there are no events, and none reports that a meeting is over

const identifyNotice = ({ meeting: { room, title, lastAt, minutes }, notice }: Invitation): string => [room, notice, title, lastAt, minutes].join();

const sendReply = (room: string, reply: InvitationReply): Promise<unknown> => call('POST', `/api/v1/meetings/${room}/schedule/reply`, reply);

export class InvitationList {
  plans: readonly Plan[] = [];
  private readonly app: ControllerContext;
  private readonly timer = setInterval(() => void this.refresh(), pollMs);
  private readonly closed = new AbortController();
  private announced: readonly string[] = [];
  private generation = 0; // of the latest request; older responses are ignored

  constructor(app: ControllerContext) {
    this.app = app;
    for (const type of ['focus', 'online']) addEventListener(type, () => void this.refresh(), { signal: this.closed.signal });
    void this.refresh();
  }

  close(): void {
    this.generation++;
    this.closed.abort();
    clearInterval(this.timer);
  }

  async refresh(): Promise<void> {
    const generation = ++this.generation;
    try {
      const { invitations } = await call<Invitations>('GET', '/api/v1/schedule/invitations');
      if (generation !== this.generation || invitations.length + this.plans.length === 0) return;
      this.plans = invitations.map(({ meeting, ...invitation }) => ({ ...acceptMeeting(meeting), invitation }));
      this.app.store.dispatch({ type: 'invitations' });
      if (!isCovered(this.app.account.state.lock)) this.announce(invitations.filter(({ notice, announced }) => notice && !announced));
    } catch (e) {
      trace('invitations not loaded', failureOf(e).code);
    }
  }

  async reply(room: string, reply: InvitationReply): Promise<void> {
    await sendReply(room, reply);
    await this.refresh();
  }

  private announce(unseen: readonly Invitation[]): void {
    if (document.hidden) return; // it would be gone before the user returns
    const [first, ...others] = unseen.filter((invitation) => !this.announced.includes(identifyNotice(invitation)));
    this.announced = unseen.map(identifyNotice);
    const key = `invitation.notice.${others.length > 0 ? 'many' : first?.notice}`;
    if (first && t.has(key)) this.app.notice(t(key, { title: first.meeting.title, count: others.length + 1 }));
    // The others are acknowledged by opening them. A cancellation stays in the list until it is removed.
    for (const { meeting, revision } of unseen.filter(({ notice }) => notice === 'cancelled')) {
      sendReply(meeting.room, { revision, announced: true }).catch((e: unknown) => trace('cancellation not acknowledged', failureOf(e).code));
    }
  }
}
