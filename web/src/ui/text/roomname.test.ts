import { expect, test } from 'vitest';
import { translateRoomName } from './roomname';

test('only default room names are translated', () => {
  expect(translateRoomName('ルーム 12')).toBe('Room 12');
  for (const name of ['Room 2', 'Design', 'ルーム 2 営業', 'ルーム {number}', '2']) expect(translateRoomName(name)).toBe(name);
});
