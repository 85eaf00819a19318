// What a participant asks of a running meeting. A refusal becomes a notice.

import { failureOf } from '../../lib/api';
import type { Panel } from '../../lib/meeting/state';
import { remember } from '../../lib/settings';
import { trimMessage } from '../../lib/typedtext';
import type { Action as HostAction, BreakoutPlan, Door } from '../../lib/wire';
import { findProblem, t } from '../../ui/i18n';
import type { ControllerContext } from './context';

interface RequestContext extends ControllerContext {
  panel(panel: Panel): void;
  setName(name: string): void;
}

export class MeetingRequests {
  private readonly app: RequestContext;

  constructor(app: RequestContext) {
    this.app = app;
  }

  /** Host only: lets in who waits in the lobby; without a name everybody. */
  async admit(...knocks: string[]): Promise<void> {
    await this.tell(this.app.room.admit(knocks, false));
  }

  /** Host only: sends away who waits in the lobby. */
  async turnAway(...knocks: string[]): Promise<void> {
    await this.tell(this.app.room.admit(knocks, true));
  }

  /** Host only: whether others have to knock, and whether anybody else may come. */
  async setDoor(change: Partial<Door>): Promise<void> {
    const { lobby, locked } = this.app.state.door;
    await this.tell(this.app.room.ask('door', {
      door: { lobby, locked, ...change }, keepLobby: change.lobby === undefined, keepLock: change.locked === undefined, reopen: change.afterRemoval === false,
    }));
  }

  /** Host only: returns a guest on the stage to the audience. */
  async sendBack(guest: string): Promise<void> {
    await this.tell(this.app.room.ask('stage', { action: 'end', guest }));
  }

  /** Sends a line, or puts it in place of the one that is being edited. */
  async sendChat(text: string): Promise<void> {
    const line = trimMessage(text);
    const { editing } = this.app.state;
    if (!line) return;
    const isDraft = (): boolean => trimMessage(this.app.state.draft) === line;
    if (isDraft()) this.app.store.dispatch({ type: 'draft', text: this.app.state.draft, status: 'sending' });
    try {
      await (editing ? this.app.room.editLine(editing, line) : this.app.room.chat(line));
      if (isDraft()) this.app.store.dispatch({ type: 'draft', text: '' });
      if (editing) this.editLine('');
    } catch (e) {
      if (isDraft()) this.app.store.dispatch({ type: 'draft', text: this.app.state.draft, status: 'failed' });
      else if (this.app.state.screen === 'meeting' && failureOf(e).code === 'session_gone') this.app.notice(t('chat.unsent'), 'warn');
      this.app.problem(findProblem(e));
    }
  }

  /** Takes an own line of chat into the draft; '' gives that up. */
  editLine(line: string): void {
    this.app.store.dispatch({ type: 'edit', line });
  }

  /** Own lines; hosts may take any away. */
  deleteLine(line: string): Promise<void> {
    return this.tell(this.app.room.deleteLine(line));
  }

  toggleHand(): void {
    const { people, me } = this.app.state;
    void this.raiseHand(!people.some((p) => p.id === me && p.hand));
  }

  raiseHand(raised: boolean): Promise<void> {
    return this.tell(this.app.room.raiseHand(raised));
  }

  react(emoji: string): Promise<void> {
    return this.tell(this.app.room.react(emoji));
  }

  /** Changes the name, in the meeting and for the next ones. It is fixed during a join, because a host admits the name that has knocked. */
  async rename(name: string): Promise<void> {
    const { screen, busy, name: previous } = this.app.state;
    if (busy === 'joining') return;
    this.app.setName(name.trim());
    try {
      if (screen === 'meeting') await this.app.room.rename(this.app.state.name);
      remember('name', this.app.state.name);
    } catch (e) {
      this.app.setName(previous); // or a rejoin would use the refused name
      this.app.problem(findProblem(e));
    }
  }

  /** Shows captions in a language, or with '*' in all; '' hides them. */
  async captions(language: string): Promise<void> {
    remember('captions', language && '*');
    this.app.store.dispatch({ type: 'captionsIn', language });
    await this.tell(this.app.room.captions(language));
  }

  /** Host only: opens breakout rooms. With 0 minutes they stay open until a host closes them. */
  openBreakouts(rooms: BreakoutPlan[], minutes: number): Promise<void> {
    return this.tell(this.app.room.openBreakouts(rooms, Math.round(minutes * 60)));
  }

  /** Host only: calls everybody back, after some seconds or at once. */
  closeBreakouts(seconds = 0): Promise<void> {
    return this.tell(this.app.room.closeBreakouts(seconds));
  }

  /** Goes to a breakout room, or with '' to the main one; a host may send somebody else. */
  move(room: string, participant = ''): Promise<void> {
    return this.tell(this.app.room.move(room, participant));
  }

  /** Host only: a line of chat for all breakout rooms. */
  announce(text: string): Promise<void> {
    return this.tell(this.app.room.chat(text.trim(), true));
  }

  /** Host only: does something about somebody, or, where the action allows that, about everybody else. */
  moderate(action: HostAction, participant = ''): Promise<void> {
    return this.tell(this.app.room.moderate(action, participant));
  }

  /** Host only: mutes everything that somebody says. */
  async muteOther(participant: string, track?: string): Promise<void> {
    await this.tell(this.app.room.moderate('mute', participant, track));
  }

  /** Host only. The page asks first, by `confirm`. */
  async remove(participant: string): Promise<void> {
    this.confirm('');
    await this.tell(this.app.room.moderate('remove', participant));
  }

  /** Asks in the roster, where the answer is. */
  askToRemove(participant: string): void {
    if (this.app.state.panel !== 'people') this.app.panel('people');
    this.confirm(participant);
  }

  /** Asks whether a participant shall be removed; '' takes the question back. */
  confirm(participant: string): void {
    this.app.store.dispatch({ type: 'confirm', participant });
  }

  // Waits for what was asked of the meeting, and says if it was refused.
  private async tell(done: Promise<unknown>): Promise<void> {
    await done.catch((e: unknown) => this.app.problem(findProblem(e)));
  }
}
