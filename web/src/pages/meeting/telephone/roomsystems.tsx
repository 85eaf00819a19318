// Says why a room system has no video, or only some.

import type { VNode } from 'preact';
import type { Publishing } from '../../../lib/meeting/publishing';
import { adaptToRoomSystems } from '../../../lib/meeting/roomsystems';
import type { State } from '../../../lib/meeting/state';
import type { CallerVideo } from '../../../lib/wire';
import type { Text } from '../../../ui/i18n';
import { telephoneText as t } from '../../../ui/text/telephone';
import type { App } from '../../app';

const problems = ['codec', 'encryption', 'transport', 'sender-codec', 'sender-limit', 'camera-limit'] as const;

function describeProblem(video: CallerVideo | undefined): Text | undefined {
  const problem = problems.find((known) => known === video?.problem);
  return problem && t(`video.${problem}`);
}

export function VideoProblem({ video }: { video: CallerVideo }): VNode | null {
  const text = describeProblem(video);
  return text ? <span class="person-presence" data-video-problem={video.problem}>{text}</span> : null;
}

/** Adapts the user's video, and announces each problem of a caller once. */
export function followRoomSystems(app: App, publishing: Publishing): void {
  const announced = new Set<string>();
  const announce = ({ people }: State) => {
    for (const { id, name, video } of people) {
      const problem = video && describeProblem(video);
      if (!problem || announced.has(id + video.problem)) continue;
      announced.add(id + video.problem);
      app.notice(t('video.notice', { name, problem }), 'warn');
    }
  };
  adaptToRoomSystems(app.store, publishing);
  app.store.subscribe(announce);
  announce(app.state);
}
