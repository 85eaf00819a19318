// Keeps a form from dropping what was typed into a field that chooses people.

import type { RefObject } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { useLatest } from '../hooks';
import { peopleText } from '../text/people';
import { TranslatedError } from '../translatederror';

interface Addressee { readonly email: string }

/** Returns the owners of the addresses in a text. Fails unless it consists of whole addresses that `find` knows. */
export async function resolveAddresses<T extends Addressee>(text: string, find: (address: string) => Promise<readonly T[]>): Promise<T[]> {
  const addresses = [...new Set(text.normalize('NFKC').toLowerCase().split(/[\s,;\u3001]+/).filter(Boolean))];
  if (!addresses.every((address) => /.@./.test(address))) throw new TranslatedError(peopleText('notChosen', { text }));
  return Promise.all(addresses.map(async (address) => {
    const [owner, other] = (await find(address)).filter(({ email }) => email.toLowerCase() === address);
    if (!owner) throw new TranslatedError(peopleText('unknownAddress', { address }));
    if (other) throw new TranslatedError(peopleText('notChosen', { text: address })); // another organization can claim any address
    return owner;
  }));
}

interface TypedPeople<T> {
  readonly input: RefObject<HTMLInputElement | null>;
  readonly text: string;
  find(address: string): Promise<readonly T[]>;
  /** Adds the people to the field's value, and clears its text. */
  onResolve(people: readonly T[]): void;
}

/**
 * Holds back the submission of the field's form while the field has text. If that is whole addresses, their
 * owners are chosen and the form is submitted. Otherwise the form stays as it is, and the result says why.
 */
export function useTypedPeople<T extends Addressee>(field: TypedPeople<T>): string {
  const latest = useLatest(field);
  const [problem, setProblem] = useState({ text: '', message: '' });
  const [resolutions, setResolutions] = useState(0);
  useLayoutEffect(() => {
    const input = field.input.current;
    let isResolving = false;
    const holdSubmission = (event: Event): void => {
      const { text, find } = latest.current;
      if (!input || event.target !== input.form || !text.trim()) return;
      event.preventDefault();
      event.stopPropagation();
      if (isResolving) return;
      isResolving = true;
      resolveAddresses(text.trim(), find).then((people) => {
        if (!input.isConnected || latest.current.text !== text) return;
        latest.current.onResolve(people);
        setResolutions((count) => count + 1);
      }, (error: unknown) => {
        setProblem({ text, message: error instanceof TranslatedError ? error.message : peopleText('notSearched') });
        input.focus();
      }).finally(() => { isResolving = false; });
    };
    addEventListener('submit', holdSubmission, true);
    return () => removeEventListener('submit', holdSubmission, true);
  }, []);
  // The form has rendered its new value by now.
  useLayoutEffect(() => {
    if (resolutions > 0) field.input.current?.form?.requestSubmit();
  }, [resolutions]);
  return problem.text === field.text ? problem.message : '';
}
