// Uses a meeting's polls through the visible controls.
import assert from 'node:assert/strict'
import { until } from '../../lab/index.ts'

export const findPoll = (page, question) => page.locator('.poll', { hasText: question })

export async function openPolls(page) {
  if (await page.evaluate(() => window.sotto.state.panel === 'polls')) return
  await page.click('.controls [data-action=more]')
  await page.click('[data-action=polls]')
}

export async function createPoll(page, question, options) {
  await openPolls(page)
  await page.click('[data-action=new-poll]')
  await page.fill('#poll-question', question)
  for (const [i, option] of options.entries()) {
    if (i >= 2) await page.click('[data-action=add-option]')
    await page.fill(`#poll-option-${i}`, option)
  }
  await page.click('[data-dialog=new-poll] [type=submit]')
  await findPoll(page, question).waitFor()
}

export async function vote(page, question, option) {
  await openPolls(page)
  const poll = findPoll(page, question)
  await poll.getByRole('radio', { name: option, exact: true }).check()
  await poll.locator('[data-action=vote]').click()
  await poll.locator('.poll-option small').waitFor()
}

/** Waits for the number of votes of each option. Results are visible to voters, the creator and hosts. */
export async function expectVotes(page, question, counts) {
  await openPolls(page)
  await until('the results', async () => {
    assert.deepEqual((await findPoll(page, question).locator('.poll-result b').allTextContents()).map(Number), counts)
    return true
  }, 30_000)
}
