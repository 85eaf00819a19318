import { expect, test, vi } from 'vitest';
import type { ControllerContext } from '../context';
import { t } from '../../../ui/i18n';
import { Recorder } from './recorder';
import type { State } from '../../../lib/meeting/state';

test.each([[['ben'], 'recorder.sponsorLeft'], [['ann', 'ben'], 'recorder.failed']] as const)('a failed recording with %j present is explained by %s', (present, key) => {
  const recorder = { participant: 'r', connector: { kind: 'recorder', admittedBy: 'ann' } };
  const createState = (members: object[]) => ({ me: 'ben', screen: 'meeting', recording: { active: true }, people: present.map((id) => ({ id })), encryption: { members } }) as unknown as State;
  let follow!: (s: State) => void;
  const app = { state: createState([]), notice: vi.fn(), store: { subscribe: (listener: typeof follow) => { follow = listener; } } };
  const subject = new Recorder(app as unknown as ControllerContext);
  follow(createState([recorder]));
  follow(app.state); // the group restarts on another node
  subject.noteEnded('failed');
  expect(app.notice).toHaveBeenCalledWith(t(key), 'warn');
});
