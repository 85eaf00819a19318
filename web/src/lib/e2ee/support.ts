// Finds out whether this browser can encrypt end to end, by doing it once.

import { utf8 } from '../account/bytes';
import { trace } from '../trace';
import type { Capability } from './session';
import { createFrameCrypto, frameCryptoWorks } from './transform';
import { loadMls } from './tsmls';

let result: Promise<Capability | null> | undefined;

/** Resolves to null if the browser cannot, or the page's policy forbids the worker. Never rejects. */
export function findCapability(): Promise<Capability | null> {
  result ??= selfTest().catch((e: unknown) => {
    trace('e2ee unsupported', String(e));
    result = undefined; // the worker may have failed to load for a reason that passes
    return null;
  });
  return result;
}

async function selfTest(): Promise<Capability> {
  const testMls = async () => {
    const mls = await loadMls();
    await mls.inspect((await mls.newApplicant(async () => utf8('self-test'))).keyPackage);
    return mls;
  };
  const [mls, framesWork] = await Promise.all([testMls(), frameCryptoWorks()]);
  if (!framesWork) throw new Error('no encoded transforms');
  return { mls, createFrames: createFrameCrypto };
}
