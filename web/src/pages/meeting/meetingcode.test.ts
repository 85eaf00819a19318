import { afterEach, expect, test, vi } from 'vitest';
import { failureOf, findRoom } from '../../lib/api';
import { errorText } from '../../ui/i18n';

afterEach(() => vi.unstubAllGlobals());

test.each([
  [400, 'bad_request', 'This is not a valid meeting code.'],
  [404, 'not_found', 'No meeting has this code. It may have expired.'],
  [429, 'rate_limited', errorText('rate_limited').message],
])('a meeting code that is refused with %i is explained', async (status, code, message) => {
  vi.stubGlobal('fetch', async () => Response.json({ error: { code, message: 'refused' } }, { status }));
  const problem = await findRoom('1234567890').catch((e: unknown) => failureOf(e).problem);
  expect(errorText(problem).message).toBe(message);
});
