// Speech recognition on the device, with the Web Speech API. Without `processLocally` a browser may
// send the audio to its vendor, so an implementation that lacks it counts as none.

interface LocalOptions { langs: string[]; processLocally: true }

interface Recognition {
  lang: string;
  continuous: boolean;
  interimResults: boolean;
  processLocally: boolean;
  onresult: ((event: { resultIndex: number; results: SpeechRecognitionResultList }) => void) | null;
  onerror: ((event: { error: string }) => void) | null;
  onend: (() => void) | null;
  start(track: MediaStreamTrack): void;
  abort(): void;
}

/** Whether the browser can recognize a language on the device, or could after a download. */
export type SpeechAvailability = 'available' | 'downloadable' | 'downloading' | 'unavailable';

interface RecognitionClass {
  new(): Recognition;
  available(options: LocalOptions): Promise<SpeechAvailability>;
  install(options: LocalOptions): Promise<boolean>;
}

function findRecognition(): RecognitionClass | undefined {
  const { SpeechRecognition: found } = globalThis as unknown as { SpeechRecognition?: RecognitionClass };
  return typeof found?.available === 'function' && 'processLocally' in found.prototype ? found : undefined;
}

export const hasLocalRecognition = (): boolean => findRecognition() !== undefined;

export async function checkLanguage(language: string): Promise<SpeechAvailability> {
  return await findRecognition()?.available({ langs: [language], processLocally: true }).catch(() => undefined) ?? 'unavailable';
}

/** Has the browser download its model of a language, and reports success. It needs a user activation. */
export async function installLanguage(language: string): Promise<boolean> {
  return await findRecognition()?.install({ langs: [language], processLocally: true }).catch(() => false) ?? false;
}

/**
 * Reports the text of the current utterance until the browser or the signal ends the recognition.
 * Resolves to the browser's error code, or ''.
 */
export function recognizeSpeech(track: MediaStreamTrack, language: string, signal: AbortSignal, report: (text: string, final: boolean) => void): Promise<string> {
  const LocalRecognition = findRecognition();
  if (!LocalRecognition || signal.aborted) return Promise.resolve('aborted');
  const recognition = Object.assign(new LocalRecognition(), { lang: language, continuous: true, interimResults: true, processLocally: true });
  return new Promise((resolve) => {
    const finish = (error: string): void => {
      signal.removeEventListener('abort', end);
      recognition.onresult = recognition.onerror = recognition.onend = null;
      recognition.abort();
      resolve(error);
    };
    const end = (): void => finish('');
    signal.addEventListener('abort', end);
    recognition.onend = end;
    recognition.onerror = ({ error }) => finish(error === 'no-speech' ? '' : error);
    recognition.onresult = ({ resultIndex, results }) => {
      let interim = '';
      for (const [i, result] of Array.from(results).entries()) {
        if (!result.isFinal) interim += result[0]?.transcript ?? '';
        else if (i >= resultIndex) report(result[0]?.transcript ?? '', true);
      }
      if (interim) report(interim, false);
    };
    try {
      recognition.start(track);
    } catch {
      finish('audio-capture'); // the track has ended
    }
  });
}
