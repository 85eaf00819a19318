// The latest captions, drawn over the stage.

import './captions.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { attributeCaption } from '../../../lib/captions/attribution';
import type { Attribution } from '../../../lib/captions/attribution';
import type { Caption, State } from '../../../lib/meeting/state';
import { joinClasses } from '../../../ui/classes';
import { useStore } from '../../../ui/hooks';
import { nameSpeaker, t } from '../../../ui/text/captions';
import type { ViewProps } from '../../viewprops';
import { announceCaptions, captionSize } from './preferences';

const maxShown = 3;
const lifetimeMs = 15_000;

type Row = Caption & Attribution & { readonly key: string; readonly expires: number };

/** A row keeps its names when their participants leave. */
const rows = new WeakMap<Caption, Row>();

function describeCaption(state: State, caption: Caption): Row {
  const key = `${caption.from} ${caption.language} ${caption.passage}`;
  const row = rows.get(caption) ?? { ...caption, ...attributeCaption(state, caption), key, expires: performance.now() + lifetimeMs };
  rows.set(caption, row);
  return row;
}

export function Captions({ state }: ViewProps): VNode | null {
  const [size, announce] = [useStore(captionSize), useStore(announceCaptions)];
  const [expiredUntil, setExpiredUntil] = useState(0);
  const live = state.captions.map((caption) => describeCaption(state, caption)).filter(({ expires }) => expires > expiredUntil);
  const expiries = live.map(({ expires }) => expires).sort((a, b) => a - b);
  const [next] = expiries;
  useLayoutEffect(() => {
    if (next === undefined) return;
    const timer = setTimeout(() => setExpiredUntil(next), next - performance.now());
    return () => clearTimeout(timer);
  }, [next]);
  if (state.captionsIn === '') return null;
  // The most recently updated ones, so that interjections do not displace a long passage.
  const shown = live.filter(({ expires }) => expires >= (expiries.at(-maxShown) ?? 0));
  const renderRow = (row: Row): VNode => <p key={row.key}><b>{nameSpeaker(row)}</b><bdi lang={row.language}>{row.text}</bdi></p>;
  return (
    <>
      {shown.length > 0 && <div class={joinClasses('captions', size === 'large' && 'large')} role="region" aria-label={t('captions.title')}>{shown.map(renderRow)}</div>}
      {announce && <div class="said" role="log">{live.filter(({ final, speaker }) => final && speaker !== state.me).map(renderRow)}</div>}
    </>
  );
}
