// The list of recordings, independent of the dialog or page that shows it.

import type { VNode } from 'preact';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { ErrorNotice } from '../../../ui/components/feedback';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/text/recordinglist';
import type { ControllerContext } from '../context';
import { EntryRow } from './entryrow';
import { ListModel } from './listmodel';
import { RecordingRow } from './recordingrow';

/** Returns the model for a room, or for all rooms if `room` is empty. It is discarded when the user changes. */
export function useRecordings(app: ControllerContext, room: string): ListModel {
  const { user } = useStore(app.account.store);
  const model = useMemo(() => new ListModel(app, room), [app, room, user?.id]);
  useLayoutEffect(() => () => model.close(), [model]);
  return model;
}

export function RecordingList({ model }: { model: ListModel }): VNode {
  useStore(model.revision);
  useLayoutEffect(() => model.attachView(), [model]);
  const { recordings, entries, catalog, stored } = model;
  const rows = [
    ...recordings.map((recording) => ({ at: Date.parse(recording.started), row: <RecordingRow key={recording.id} list={model} recording={recording} /> })),
    ...entries.map((item) => ({ at: Date.parse(item.entry.created), row: <EntryRow key={item.entry.id} item={item} /> })),
  ].sort((a, b) => b.at - a.at);
  const empty = recordings.length === 0 && entries.every((item) => item.unwanted);
  return (
    <>
      <ul class="recordings" hidden={empty}>{rows.map(({ row }) => row)}</ul>
      {catalog.result?.more && <Button action="older" onClick={() => model.loadOlder()}>{t('library.more')}</Button>}
      <p class="help" role="status" hidden={empty && !(stored.result && catalog.result)}>{describeList(model, empty)}</p>
      <ErrorNotice error={model.error} />
    </>
  );
}

function describeList({ stored, room, library: { user } }: ListModel, empty: boolean): string {
  if (stored.result?.partial) return t('recordings.partial');
  if (empty) return t(room || !user ? 'recordings.none' : 'library.none');
  return t(user ? 'library.help' : 'recordings.help');
}
