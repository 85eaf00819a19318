// The dialog in which a host downloads recordings, and the button that opens it outside a meeting.

import { failureOf } from '../api';
import type { App } from '../app';
import { amount, duration, language, raw, t } from '../i18n';
import type { Text } from '../i18n';
import { listRecordings, prepareVideo, saveFile } from '../recordings';
import type { Recording, RecordingList } from '../recordings';
import { allHostTokens } from '../settings';
import { dialog } from './dialog';
import { h, setChildren, setText } from './dom';
import { icon } from './icons';
import { problemBox } from './parts';
import type { View } from './view';

const refreshMs = 2000;

/** The start page lists the recordings of all rooms. */
const roomInView = ({ state }: App): string => (state.screen === 'start' ? '' : state.room);

/** A button that appears once the server has listed a recording. */
export function recordingsButton(app: App): View {
  const button = h('button', { class: 'button', type: 'button', hidden: true, data: { action: 'recordings' }, on: { click: () => app.dialog('recordings') } },
    icon('record'), h('span', {}, t('recordings.title')));
  let asked = -1; // number of host tokens, which grows when an account's scheduled meetings arrive
  return {
    element: button,
    update() {
      if (asked === allHostTokens().length) return;
      asked = allHostTokens().length;
      listRecordings(roomInView(app)).then(({ recordings }) => { button.hidden = recordings.length === 0; }, () => undefined);
    },
  };
}

export function recordingsView(app: App): View {
  const list = h('ul', { class: 'recordings' });
  const status = h('p', { class: 'help', role: 'status' });
  const problem = problemBox();
  const frame = dialog('recordings', t('recordings.title'), () => app.dialog(''), list, status, problem.element);
  const rows = new Map<string, Row>();
  const wanted = new Set<string>(); // recordings to download as soon as their video is ready
  let timer: ReturnType<typeof setTimeout> | undefined;
  let generation = 0; // of the latest request; older responses are ignored

  const request = async (recording: Recording) => {
    wanted.add(recording.id);
    try {
      if (recording.video.state !== 'ready') await prepareVideo(recording);
      await refresh();
    } catch (e) {
      wanted.delete(recording.id);
      problem.show(failureOf(e).code);
    }
  };
  const save = (url: string) => void saveFile(url).catch((e: unknown) => app.problem(failureOf(e).code));
  const draw = ({ recordings, partial }: RecordingList) => {
    setChildren(list, recordings.map((recording) => {
      const row = rows.get(recording.id) ?? recordingRow((current) => void request(current), save);
      rows.set(recording.id, row);
      row.update(recording);
      if (recording.video.state === 'ready' && wanted.delete(recording.id)) save(recording.videoUrl);
      return row.element;
    }));
    list.hidden = recordings.length === 0;
    setText(status, t(partial ? 'recordings.partial' : list.hidden ? 'recordings.none' : 'recordings.help'));
  };
  const stop = () => {
    clearTimeout(timer);
    generation++;
  };
  const refresh = async () => {
    stop();
    const own = generation;
    const result = await listRecordings(roomInView(app)).catch((e: unknown) => failureOf(e).code);
    if (own !== generation) return;
    problem.show(typeof result === 'string' ? result : '');
    if (typeof result !== 'string') draw(result);
    const preparing = typeof result !== 'string' && result.recordings.some((r) => wanted.has(r.id) && r.video.state === 'preparing');
    if (frame.element.open || preparing) timer = setTimeout(() => void refresh(), refreshMs);
  };

  return {
    element: frame.element,
    close: stop,
    update(s) {
      const opens = s.dialog === 'recordings' && !frame.element.open;
      frame.show(s.dialog === 'recordings');
      if (opens) void refresh();
    },
  };
}

interface Row {
  element: HTMLElement;
  update(recording: Recording): void;
}

function recordingRow(download: (recording: Recording) => void, save: (url: string) => void): Row {
  let current: Recording;
  const title = h('strong');
  const details = h('span', { class: 'help' });
  const note = h('p', { class: 'help', role: 'status' });
  const spinner = h('span', { class: 'spinner' });
  const label = h('span');
  const video = h('button', { class: 'button small primary', type: 'button', data: { action: 'download-video' }, on: { click: () => download(current) } }, spinner, label);
  const archive = h('button', { class: 'button small', type: 'button', data: { action: 'download-tracks' }, on: { click: () => save(current.archiveUrl) } }, t('recordings.tracks'));
  return {
    element: h('li', {}, h('div', {}, title, details), note, h('div', { class: 'row' }, video, archive)),
    update(recording) {
      current = recording;
      const { state, bytes = recording.bytes } = recording.video;
      setText(title, raw(new Date(recording.started).toLocaleString(language(), { dateStyle: 'medium', timeStyle: 'short' })));
      setText(details, t('recordings.details', { duration: duration(recording.seconds * 1000), size: amount(Math.max(0.1, bytes / 1e6), 1) }));
      setText(note, explain(recording));
      note.hidden = !note.textContent;
      video.hidden = state === 'unavailable';
      video.disabled = state === 'preparing';
      spinner.hidden = !video.disabled;
      setText(label, t(video.disabled ? 'recordings.preparing' : state === 'failed' ? 'over.retry' : 'recordings.video'));
      archive.hidden = recording.running;
    },
  };
}

function explain({ video: { state, reason }, encrypted, incomplete }: Recording): Text {
  const notes = [
    reason && t(`recordings.reason.${reason}`), state === 'preparing' && t('recordings.wait'),
    encrypted && !reason && t('recordings.unreadable'), incomplete && t('recordings.incomplete'),
  ];
  return raw(notes.filter(Boolean).join(' '));
}
