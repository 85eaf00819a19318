// Searches the directory as the user types.

import { failureOf } from '../../lib/api';
import type { Text } from '../../ui/i18n';
import { describeError, m } from '../../ui/text/messaging';
import type { MessagingClient } from '../../lib/messaging/client';
import type { Person } from '../../lib/messaging/directory';

const debounceMs = 150;

/** `status` explains an empty result. Only the latest query is reported. */
export function searchPeople(client: MessagingClient, report: (people: readonly Person[], status: Text | null) => void): (query: string) => void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let latest = 0;
  return (query) => {
    const request = ++latest;
    clearTimeout(timer);
    report([], null); // Enter must not choose a result of the previous query
    if (query.trim() === '') return;
    timer = setTimeout(() => {
      client.directory.find(query.trim()).then((found) => {
        const people = found.filter((person) => person.account !== client.account);
        if (request === latest) report(people, people.length === 0 ? m('searchNothing') : null);
      }, (e: unknown) => { if (request === latest) report([], describeError(failureOf(e).code)); });
    }, debounceMs);
  };
}
