// A host's decisions in a guarded room, made as a user makes them. Each helper takes a person or a page.
import { agree, isAsked } from './consent.mjs'
import { until } from '../../lab/index.ts'

const isShown = (page, selector) => page.evaluate((s) => document.querySelector(s)?.checkVisibility() ?? false, selector)

/** Admits the first waiting client that cannot encrypt, and confirms the fallback. */
export async function admitUnencrypted(host) {
  const page = host.page ?? host
  const button = '.waiting [data-action=admit-unencrypted]'
  await until('a client waits', () => isShown(page, '.strip.knocks'))
  const opened = await page.evaluate(() => sotto.state.panel !== 'people') // the list is drawn only while it is open
  if (opened) await page.click('.strip.knocks [data-action=who]')
  await until('a client without encryption is listed', () => isShown(page, button))
  const row = await page.evaluate((s) => `[data-knock="${document.querySelector(s).closest('li').dataset.knock}"]`, button)
  await page.click(button)
  await confirm(page, () => page.evaluate((s) => document.querySelector(s) === null, row))
  if (opened) await page.evaluate(() => sotto.panel('people'))
}

/** Allows unencrypted WHIP publishers or WHEP viewers, and confirms the fallback. */
export async function allowStreams(host, kinds = { publishers: true, viewers: true }) {
  const page = host.page ?? host
  await page.click('[data-action=encryption]')
  for (const kind of Object.keys(kinds).filter((k) => kinds[k])) {
    const box = `.stream-permissions [data-allow=${kind}]`
    await page.click(box)
    await confirm(page, () => page.evaluate((s) => document.querySelector(s).checked, box))
  }
  await page.keyboard.press('Escape')
}

// A host that already sends plaintext is not asked again.
async function confirm(page, isDone) {
  await until('the host is asked', async () => await isAsked(page) || isDone())
  if (!await isDone()) await agree(page)
  await until('the decision takes effect', isDone)
}
