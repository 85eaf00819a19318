import { displayName, memberOf } from '../e2ee/status';
import type { GroupMember } from '../e2ee/status';
import { chooseName, findParticipant, looksAlike } from '../meeting/rows';
import type { Caption, State } from '../meeting/state';

export interface Attribution {
  /** The speaker's name; empty if unknown. */
  readonly name: string;
  /** The name of the sender, unless that is the speaker or a captions connector. */
  readonly via?: string;
}

/** The names and roles of an encrypted caption come from the MLS credentials, which the appliance cannot change. */
export function attributeCaption({ people, encryption }: Pick<State, 'people' | 'encryption'>, { from, speaker, sealed }: Caption): Attribution {
  const findMember = (id: string): GroupMember | undefined => [...encryption.members, ...encryption.keyHolders].find((m) => m.participant === id);
  const findName = (id: string): string => {
    const listed = chooseName(findParticipant(people, id)?.name ?? '');
    const joined = sealed ? chooseName(findMember(id)?.name ?? '') : listed;
    const isRenamed = joined && listed && !looksAlike(joined, listed);
    return displayName(memberOf(encryption, id), isRenamed ? `${joined} (${listed})` : joined);
  };
  const kind = sealed ? findMember(from)?.connector?.kind : findParticipant(people, from)?.connector;
  return { name: findName(speaker), ...(from !== speaker && kind !== 'captions' && { via: findName(from) || from }) };
}
