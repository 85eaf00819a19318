import { expect, test } from 'vitest';
import { breakoutAnnouncer } from './breakoutnotice';

test('a move is announced once, by the name of a room that is listed after it', () => {
  const notices: string[] = [];
  const follow = breakoutAnnouncer((text) => notices.push(text));
  const closed = { rooms: [], endsAt: 0 };
  const open = { rooms: [{ id: 'b1', name: 'Room 1', members: [] }], endsAt: 0 };
  follow({ me: 'ann', breakout: '', breakouts: closed });
  follow({ me: 'ann', breakout: 'b1', breakouts: closed });
  expect(notices).toEqual([]);
  follow({ me: 'ann', breakout: 'b1', breakouts: open });
  follow({ me: 'ann', breakout: 'b1', breakouts: open });
  follow({ me: 'ann', breakout: '', breakouts: open });
  expect(notices.splice(0)).toEqual(['You joined Room 1', 'You are back in the main room']);

  follow({ me: 'ann', breakout: 'b1', breakouts: open });
  follow({ me: 'rejoined', breakout: '', breakouts: open });
  follow({ me: 'rejoined', breakout: 'b1', breakouts: open });
  expect(notices).toEqual(['You joined Room 1', 'You joined Room 1']);
});
