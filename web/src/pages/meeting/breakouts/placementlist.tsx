// A room selector for each participant.

import './breakouts.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Select } from '../../../ui/components/fields';
import type { Options } from '../../../ui/components/fields';

/** `room` is '' for the main room. */
export interface Placement { readonly id: string; readonly name: string; readonly room: string }

interface PlacementListProps {
  readonly title: string;
  readonly placements: readonly Placement[];
  readonly choices: Options<string>;
  onPlace(participant: string, room: string): void | Promise<void>;
}

export function PlacementList({ title, placements, choices, onPlace }: PlacementListProps): VNode | null {
  // During a move the participant is briefly in no room, and the row must keep the focus.
  const [moving, setMoving] = useState<Placement | null>(null);
  const place = async (placement: Placement): Promise<void> => {
    setMoving(placement);
    await onPlace(placement.id, placement.room);
    setMoving((latest) => (latest === placement ? null : latest));
  };
  const rows = placements.filter(({ id }) => id !== moving?.id).concat(moving ?? []);
  rows.sort((a, b) => a.name.localeCompare(b.name) || a.id.localeCompare(b.id));
  if (rows.length === 0) return null;
  return (
    <section class="placements">
      <h3>{title}</h3>
      {rows.map((row) => (
        <label key={row.id}>
          <bdi class="person-name">{row.name}</bdi>
          <Select options={choices} value={row.room} onChange={(room) => void place({ ...row, room })} />
        </label>
      ))}
    </section>
  );
}
