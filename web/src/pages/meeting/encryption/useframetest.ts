import { useLayoutEffect, useState } from 'preact/hooks';
import { readTab, writeTab } from '../../../lib/settings';
import { trace } from '../../../lib/trace';

/**
 * Reports whether this browser has failed to pass real frames through the encryption. That only
 * warns: joining does not wait for the test, and a false alarm must not cost a meeting its encryption.
 */
export function useFrameTest(enabled: boolean): boolean {
  const [hasFailed, setFailed] = useState(false);
  useLayoutEffect(() => {
    if (!enabled || readTab('frameTest') === 'passed') return;
    const left = new AbortController();
    import('../../../lib/e2ee/frametest').then(async ({ testFrames }) => {
      const result = await testFrames(left.signal);
      writeTab('frameTest', result);
      setFailed(result === 'failed');
      if (result === 'passed') writeTab('av1Test', await testFrames(left.signal, 'video/AV1'));
    }).catch((e: unknown) => trace('no frame test', String(e)));
    return () => left.abort();
  }, [enabled]);
  return enabled && hasFailed;
}
