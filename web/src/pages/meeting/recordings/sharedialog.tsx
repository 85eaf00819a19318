// The dialog in which the owner of a recording adds and removes its readers.

import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { DirectoryEntry } from '../../../lib/account/identity';
import { Button } from '../../../ui/components/button';
import { Dialog } from '../../../ui/components/dialog';
import { ErrorNotice } from '../../../ui/components/feedback';
import { Field } from '../../../ui/components/fields';
import { reloadQueries, useAction, useQuery } from '../../../ui/components/query';
import { t } from '../../../ui/text/recordinglist';
import { useCloseWithList } from './editdialogs';
import type { RecordingProps } from './editdialogs';
import type { Library } from './library';

/** A deleted account has no directory entry. */
interface Reader { readonly id: string; readonly person: DirectoryEntry | undefined }

/** Reads and changes who has access to one recording. */
export interface Sharing {
  readonly id: string;
  isPosted(): boolean;
  listReaders(): Promise<readonly string[]>;
  share(email: string): Promise<void>;
  unshare(account: string): Promise<void>;
}

export function ShareDialog({ list, title, sharing }: RecordingProps & { sharing: Sharing }): VNode {
  useCloseWithList(list);
  const readers = useQuery(() => loadReaders(list.library, sharing));
  const action = useAction();
  const changeReaders = async (change: () => Promise<void>): Promise<boolean> => {
    const succeeded = await action.run(() => change().finally(() => list.refresh()));
    if (!succeeded) reloadQueries(); // the KMS or the catalog may have applied its part
    return succeeded;
  };
  return (
    <Dialog name="recording-share" title={t('library.share')}>
      <ShareForm title={title} busy={action.busy} onShare={(email) => changeReaders(() => sharing.share(email))} />
      <ErrorNotice error={action.error ?? readers.error} />
      <section>
        <h3>{t('library.share.readers')}</h3>
        {sharing.isPosted() && (
          <ul class="recording-readers">
            <li>
              <div><strong>{t('library.share.space')}</strong></div>
              <Button small action="unpost" disabled={action.busy} onClick={() => void changeReaders(() => list.library.unpost(sharing.id))}>{t('library.share.remove')}</Button>
            </li>
          </ul>
        )}
        {readers.data && (readers.data.length > 0 || !sharing.isPosted()) && <ReaderList readers={readers.data} busy={action.busy} onRemove={(id) => void changeReaders(() => sharing.unshare(id))} />}
      </section>
    </Dialog>
  );
}

async function loadReaders(library: Library, sharing: Sharing): Promise<Reader[]> {
  const ids = await sharing.listReaders();
  return Promise.all(ids.map(async (id) => ({ id, person: await library.findPerson(id) })));
}

function ShareForm({ title, busy, onShare }: { title: string; busy: boolean; onShare: (email: string) => Promise<boolean> }): VNode {
  const [email, setEmail] = useState('');
  const input = useRef<HTMLInputElement>(null);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (await onShare(email)) setEmail('');
    input.current?.focus();
  };
  return (
    <form class="recording-form" onSubmit={(event) => void submit(event)}>
      <strong>{title}</strong>
      <Field id="recording-address" label={t('library.share.label')}>
        <div class="recording-address">
          <input
            ref={input} class="input" id="recording-address" type="email" maxLength={254} autocomplete="off" required autofocus
            value={email} onInput={(event) => setEmail(event.currentTarget.value)}
          />
          <Button type="submit" variant="primary" action="confirm" disabled={busy}>{t('library.share')}</Button>
        </div>
      </Field>
      <p class="help">{t('library.share.help')}</p>
    </form>
  );
}

function ReaderList({ readers, busy, onRemove }: { readers: readonly Reader[]; busy: boolean; onRemove: (id: string) => void }): VNode {
  if (readers.length === 0) return <p class="help">{t('library.share.nobody')}</p>;
  return (
    <ul class="recording-readers">
      {readers.map(({ id, person }) => (
        <li key={id}>
          <div><strong>{person?.name ?? t('library.unknownAccount')}</strong><span class="help">{person?.email ?? id}</span></div>
          <Button small action="unshare" disabled={busy} onClick={() => onRemove(id)}>{t('library.share.remove')}</Button>
        </li>
      ))}
    </ul>
  );
}
