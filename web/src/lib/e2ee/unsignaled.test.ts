import { expect, test } from 'vitest';
import { makeUnsignaledOffer } from './unsignaled';

const transceivers = [{ mid: '0', currentDirection: 'recvonly' }, { mid: '1', currentDirection: 'inactive' }] as const;
const ssrcs = 'a=ssrc-group:FID 1 2\r\na=ssrc:1 cname:a\na=ssrc:2 cname:a\r\n';
const receiving = `v=0\r\nm=video 9\r\na=mid:0\r\n${ssrcs}`;

test.each([
  'a=mid:1\r\n', 'a=mid:2\r\n', '', 'a=mid:0\r\na=mid:2\r\n', 'a=mid:0\r\na=mid x:2\r\n', 'a=x\ra=mid:0\r\n', 'a=mid:2\r\na=x\rm=video 9\r\na=mid:0\r\n',
])('a section with %j loses its SSRCs, and one that receives keeps them', (mids) => {
  expect(makeUnsignaledOffer(`${receiving}m=video 9\r\n${mids}${ssrcs}`, transceivers)).toBe(`${receiving}m=video 9\r\n${mids}`);
});
