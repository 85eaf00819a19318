import { account, principal } from '../session';

/** Returns the display names of the actors that are accounts. A list is still useful without them, so a failure yields none. */
export async function lookUpActors(actors: readonly string[]): Promise<Map<string, string>> {
  const ids = [...new Set(actors.filter((actor) => actor.startsWith('u_')))];
  const people = ids.length > 0 && principal.get()?.kind === 'account' ? await account.do.lookUpPeople(ids).catch(() => []) : [];
  return new Map(people.map(({ id, name }) => [id, name]));
}
