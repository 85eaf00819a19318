// The calendar program khal imports the files that the page offers, and must list the meetings that were scheduled.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { Page } from 'playwright-core';
import { chromium, Server } from '../lab/index.ts';
import type { ChromiumBrowser } from '../lab/index.ts';
import { needsTool } from '../lab/require.mjs';
import { Device } from '../messaging/messaging.mjs';

const server = new Server();
const options = { timeout: 120_000 };
const formatDay = (year: number, month: number, day: number) => new Date(Date.UTC(year, month - 1, day)).toISOString().slice(0, 10);
const addDays = (day: string, count: number) => new Date(Date.parse(day) + count * 86_400_000).toISOString().slice(0, 10);

/** Returns the first of a yearly day that is at least two weeks away. */
function findNext(inYear: (year: number) => string): string {
  const year = new Date().getUTCFullYear();
  return Date.parse(inYear(year)) > Date.now() + 14 * 86_400_000 ? inYear(year) : inYear(year + 1);
}

/** Clocks in Berlin go from 2:00 to 3:00 on the last Sunday of March. */
const springDay = findNext((year) => formatDay(year, 3, 31 - new Date(Date.UTC(year, 2, 31)).getUTCDay()));

/** An empty calendar of a user in a time zone. */
function createCalendar(zone: string) {
  const home = mkdtempSync(join(server.data, 'khal-'));
  mkdirSync(join(home, 'events'));
  writeFileSync(join(home, 'config'), [
    '[calendars]', '[[work]]', `path = ${home}/events`, '[sqlite]', `path = ${home}/cache.db`, '[locale]', `local_timezone = ${zone}`, `default_timezone = ${zone}`,
    'timeformat = %H:%M', ...['dateformat', 'longdateformat'].map((key) => `${key} = %Y-%m-%d`), ...['datetimeformat', 'longdatetimeformat'].map((key) => `${key} = %Y-%m-%d %H:%M`),
  ].join('\n'));
  const runKhal = (...args: string[]) => execFileSync('khal', ['-c', join(home, 'config'), ...args], { encoding: 'utf8', env: { ...process.env, LC_ALL: 'C.UTF-8' } });
  return {
    importFile: (path: string) => runKhal('import', '--batch', '-a', 'work', path),
    list: (from: string, days: number, format = '{start}') => runKhal('list', '--day-format', '', '--format', format, from, `${days}d`).trim().split(/ *\n/),
  };
}

describe('calendar files', { skip: needsTool('khal') }, () => {
  let browser: ChromiumBrowser;
  let organizer: Device;

  async function openInBerlin(name: string): Promise<Device> {
    const prepare = async (page: Page) => (await page.context().newCDPSession(page)).send('Emulation.setTimezoneOverride', { timezoneId: 'Europe/Berlin' });
    return Device.open(browser, server, name, '/', { prepare });
  }

  async function downloadFile(device: Device): Promise<string> {
    const [file] = await Promise.all([device.page.waitForEvent('download'), device.click('calendar')]);
    await device.page.keyboard.press('Escape');
    return file.path();
  }

  async function schedule(title: string, day: string, time: string, repeat: string, { invitee = '', until = '' } = {}): Promise<string> {
    await organizer.click('schedule');
    for (const [field, value] of Object.entries({ title, day, time })) await organizer.page.fill(`#plan-${field}`, value);
    await organizer.page.selectOption('#plan-repeat', repeat);
    if (until) await organizer.page.fill('#plan-until', until);
    if (invitee) {
      await organizer.page.fill('#plan-invitees', invitee);
      await (await organizer.see('[data-action=add-invitee]', invitee)).click();
    }
    await organizer.click('plan');
    return downloadFile(organizer);
  }

  before(async () => {
    [browser] = await Promise.all([chromium(), server.start()]);
    organizer = await openInBerlin('Alice Moreau');
    await organizer.claim(server);
  }, options);

  after(async () => {
    await browser?.close();
    await server.stop();
  });

  test('an invitee abroad sees a series across a change of clocks, its update and its cancellation', options, async () => {
    const invitee = await Device.open(browser, server, 'Bob Ito');
    await invitee.signUp(await organizer.invite('bob@example.org'));
    const calendar = createCalendar('Asia/Tokyo');
    const importNotice = async (notice: string) => {
      await invitee.click('details', await invitee.see(`.plans [data-notice=${notice}]`));
      calendar.importFile(await downloadFile(invitee));
    };
    const [first, second] = [addDays(springDay, -6), addDays(springDay, 1)];
    const title = '予算; Q1, Q2 \\ and a title that is long enough to be folded 折り返される長い題名';
    await schedule(title, first, '09:00', 'weekly', { invitee: 'Bob' });
    await importNotice('invited');
    assert.deepEqual(calendar.list(first, 14, '{start} {title}'), [`${first} 17:00 ${title}`, `${second} 16:00 ${title}`]);
    assert.match(calendar.list(first, 1, '{location}').join(), /^https:\/\/\S+\/m\/\w+/);

    await organizer.click('details');
    await organizer.click('edit-meeting');
    await organizer.page.fill('#plan-time', '10:30');
    await organizer.click('plan');
    await importNotice('changed');
    assert.deepEqual(calendar.list(first, 14), [`${first} 18:30`, `${second} 17:30`]);

    await organizer.click('cancel');
    await organizer.click('cancel-confirm');
    await importNotice('cancelled');
    assert.deepEqual(calendar.list(first, 14, '{status}'), ['CANCELLED', 'CANCELLED']);
  });

  test('a monthly series from January 31 meets on the last day of each month', options, async () => {
    const first = findNext((year) => formatDay(year, 1, 31));
    const calendar = createCalendar('Europe/Berlin');
    calendar.importFile(await schedule('Closing', first, '15:00', 'monthly'));
    assert.deepEqual(calendar.list(first, 155), [1, 2, 3, 4, 5, 6].map((month) => `${formatDay(Number(first.slice(0, 4)), month + 1, 0)} 15:00`));
  });

  test('a monthly series on the 30th meets once in February, and ends on its last day', options, async () => {
    const first = findNext((year) => formatDay(year, 1, 30));
    const year = Number(first.slice(0, 4));
    const calendar = createCalendar('Europe/Berlin');
    calendar.importFile(await schedule('Payroll', first, '15:00', 'monthly', { until: formatDay(year, 3, 31) }));
    assert.deepEqual(calendar.list(first, 155), [first, formatDay(year, 3, 0), formatDay(year, 3, 30)].map((day) => `${day} 15:00`));
  });

  test('a series that starts in the skipped hour keeps its time in later weeks', options, async () => {
    const calendar = createCalendar('Europe/Berlin');
    calendar.importFile(await schedule('Night shift', springDay, '02:30', 'weekly'));
    assert.deepEqual(calendar.list(springDay, 15), [`${springDay} 03:30`, `${addDays(springDay, 7)} 02:30`, `${addDays(springDay, 14)} 02:30`]);
  });
});
