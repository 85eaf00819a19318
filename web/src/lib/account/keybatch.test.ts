import { expect, test } from 'vitest';
import { Failure } from '../api';
import { batchDirectMarks, batchKeys } from './keybatch';

const uris = Array.from({ length: 151 }, (_, i) => `kms://example.org/keys/00000000-0000-4000-8000-${String(i).padStart(12, '0')}`);

/** `requests` gets the URI of each single request, and the size of each batch. */
function createBatcher(refused: string | undefined): { fetchKey: (uri: string) => Promise<unknown>; requests: (string | number)[] } {
  const requests: (string | number)[] = [];
  const fetchKey = batchKeys('example.org', async (uri, { keyUris }: { keyUris?: string[] } = {}) => {
    requests.push(keyUris?.length ?? uri);
    if (uri === refused) throw new Failure('forbidden');
    return keyUris ? { keys: keyUris.filter((key) => key !== refused).map((key) => ({ uri: key })) } : { key: { uri } };
  });
  return { fetchKey, requests };
}

test('concurrent requests share batches, except for foreign, malformed and refused keys', async () => {
  const { fetchKey, requests } = createBatcher(uris[7]);
  const single = [uris[0]!.replace('.org', '.com'), `kms://example.org/keys/${'-'.repeat(36)}`];
  const all = [...uris, ...single];
  const keys = await Promise.all(all.map((uri) => fetchKey(uri).catch((e: Failure) => e.code)));
  expect(keys).toEqual(all.map((uri) => (uri === uris[7] ? 'forbidden' : { uri })));
  expect(requests.sort()).toEqual([uris[0], uris[7], ...single, 100, 50].sort());
});

test('direct spaces are marked in a batch, and one that it omits reports its cause', async () => {
  const resources = uris.slice(0, 3).map((uri) => uri.replace('keys', 'resources'));
  const requests: unknown[] = [];
  const markDirect = batchDirectMarks('example.org', async (uri, members) => {
    requests.push([uri, members]);
    if (uri === resources[2]) throw new Failure('conflict');
    return { resourceIds: 'AAAAAAAAQACAAAAAAAAAAQ' };
  });
  expect(await Promise.all(resources.map((uri) => markDirect(uri).then(() => '', (e: Failure) => e.code)))).toEqual(['', '', 'conflict']);
  const mark = 'direct';
  expect(requests).toEqual([[resources[0], { mark }], ['/resources', { mark, resourceIds: 'AAAAAAAAQACAAAAAAAAAAQAAAAAAAEAAgAAAAAAAAAI' }], [resources[2], { mark }]]);
});
