import { displayName, memberOf } from '../e2ee/status';
import { findParticipant } from '../meeting/rows';
import type { Caption, State } from '../meeting/state';

export interface Attribution {
  /** The speaker's name; empty if unknown. */
  readonly name: string;
  /** The name of the sender, unless that is the speaker or a captions connector. */
  readonly via?: string;
}

/** Only the MLS tree can make the sender of an encrypted caption a connector. */
export function attributeCaption({ people, encryption }: Pick<State, 'people' | 'encryption'>, { from, speaker, sealed }: Caption): Attribution {
  const findName = (id: string): string => displayName(memberOf(encryption, id), findParticipant(people, id)?.name ?? '');
  const kind = sealed ? memberOf(encryption, from)?.connector?.kind : findParticipant(people, from)?.connector;
  return { name: findName(speaker), ...(from !== speaker && kind !== 'captions' && { via: findName(from) || from }) };
}
