import { expect, test } from 'vitest';
import { parseRequest } from './request';

const now = new Date('2027-03-03T10:20'); // a Wednesday

test.each(Object.entries({
  start: ['start a meeting', 'call everyone now', 'set up a meeting right now', 'let\'s meet', '会議を始めて', '今すぐミーティング', '今から通話を開始'],
  summary: ['summarize this thread', 'tl;dr', 'Summarise the schedule', 'このスレッドを要約して', '明日の予定をまとめて'],
  transcript: ['summarize the transcript', 'recap yesterday\'s meeting', '文字起こしを要約して', '議事録を作って'],
  help: ['', 'what can you do?', 'delete everything tomorrow', 'cancel the meeting', '明日の予定をキャンセルして', 'こんにちは'],
}))('requests for %s', (intent, requests) => {
  for (const request of requests) expect.soft(parseRequest(request, now), request).toEqual({ intent });
});

test.each([
  ['schedule a meeting', '', '', undefined],
  ['schedule "Friday summary" tomorrow at 3pm for 45 minutes', 'Friday summary', '03-04T15:00', 45],
  ['Please book a 30-minute design review on Friday at 9:30', 'design review', '03-05T09:30', 30],
  ['can you set up a meeting about the budget next Monday 2-3:30pm?', 'the budget', '03-08T14:00', 90],
  ['schedule a recap at 3 for an hour', 'recap', '03-03T15:00', 60],
  ['schedule a call for tomorrow 6am for half an hour', '', '03-04T06:00', 30],
  ['schedule a meeting tomorrow at 3pm for an hour and a half', '', '03-04T15:00', 90],
  ['schedule a meeting tomorrow at 3 to summarize the quarter', 'to summarize the quarter', '03-04T15:00', undefined],
  ['start a meeting in 15 minutes', '', '03-03T10:35', undefined],
  ['start a meeting in half an hour', '', '03-03T10:50', undefined],
  ['schedule 予算会議 on March 10 at 14:00 for 1.5 hours', '予算会議', '03-10T14:00', 90],
  ['明日の１５時から４５分間「設計レビュー」を予約して', '設計レビュー', '03-04T15:00', 45],
  ['明日10時30分に定例会議を設定してください', '定例会議', '03-04T10:30', undefined],
  ['来週の月曜日の午後2時から1時間半、予算の打ち合わせを入れて', '予算の打ち合わせ', '03-08T14:00', 90],
  ['3月10日 14時から15時まで まとめ会を予約', 'まとめ会', '03-10T14:00', 60],
  ['金曜の3時半に会議をお願いします', '会議', '03-05T15:30', undefined],
  ['明後日の10時に会議を予約して', '会議', '03-05T10:00', undefined],
  ['来週金曜10時に会議', '会議', '03-12T10:00', undefined],
  ['2日の16:00に会議を予約', '会議', '04-02T16:00', undefined],
  ['3/10 15:00〜16:00 定例を予約', '定例', '03-10T15:00', 60],
  ['30分後に会議を始めて', '会議', '03-03T10:50', undefined],
])('%s', (request, title, start, minutes) => {
  expect(parseRequest(request, now)).toEqual({ intent: 'schedule', title, at: start ? Date.parse(`2027-${start}`) : undefined, minutes });
});

test.each(['schedule standup every Monday at 9', '毎週月曜日の9時にstandupを予約して'])('a series is noticed: %s', (request) => {
  expect(parseRequest(request, now)).toMatchObject({ title: 'standup', at: Date.parse('2027-03-08T09:00'), repeats: true });
});

test('any mixture of words gives a valid proposal', () => {
  const words = ['schedule', 'at', '25:61', '0', '1.2.3', 'hours', 'in', '"', '「', '分後', '時', '明日', '-', ' ', '9'.repeat(400), 'for', '\ud800'];
  for (let i = 0, seed = 1; i < 300; i++) {
    const request = Array.from({ length: 8 }, () => words[(seed = seed * 48271 % 2147483647) % words.length]).join(i % 2 ? ' ' : '');
    const { at = 0, minutes = 0 } = parseRequest(`schedule ${request}`, now);
    expect(Number.isFinite(new Date(at).getTime() + minutes), request).toBe(true);
  }
});
