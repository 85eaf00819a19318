// Helpers for the browser tests of messaging: accounts, and the actions of the messages page.
import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { readClaimCode } from '../identity/operator.ts'
import { patience, until } from '../lab/index.ts'

export const password = 'seven quiet geese at noon'
export const emailOf = (name) => `${name.split(' ')[0].toLowerCase()}@example.org`

export { readClaimCode }

/** Gives the consent of two officers to a plaintext service, and waits until it runs. */
export async function enableService(server, service, device) {
  for (const officer of ['olga', 'otto']) {
    const file = join(server.data, `${officer}.officer`)
    if (!existsSync(file)) writeFileSync(file, await server.run('kms', 'officers', 'add', officer), { mode: 0o600 })
    await server.run('content', 'enable', service, '-officer-file', file)
  }
  await until(`${service} runs`, () => device.page.evaluate(async (name) => {
    const path = '/api/v1/messaging/services'
    const send = async (refused) => fetch(path, { headers: await window.sotto.account.do.authorization('GET', path, refused) })
    const first = await send(null)
    const response = first.ok ? first : await send({ authorization: '', nonce: first.headers.get('dpop-nonce') ?? '' })
    return (await response.json()).services?.includes(name)
  }, service))
}

/** One browser profile with the page open. */
export class Device {
  /** `options` are those of `browser.person`. Script errors are collected in `errors`. */
  static async open(browser, server, name, path = '/', options = {}) {
    const device = new Device()
    const prepare = (page) => page.on('pageerror', (error) => device.errors.push(error.message))
    const { page } = await browser.person(name, server.url + path, { tone: 440, hue: 200, kiosk: false, scheme: 'light', prepare, ...options })
    page.setDefaultTimeout?.(60_000)
    return Object.assign(device, { name, page, email: emailOf(name) })
  }

  errors = []
  /** @type {import('playwright-core').Page} */
  page

  /** Calls the account worker. */
  account(method, ...args) {
    return this.page.evaluate(([m, a]) => window.sotto.account.do[m](...a), [method, args])
  }

  /** Returns the code of an invitation. */
  async invite(email) {
    return new URLSearchParams((await this.account('invite', email)).split('#')[1]).get('code')
  }

  async claim(server) {
    await this.signUp(await readClaimCode(server))
    await until('the organization has its KMS', async () => (await this.account('organisation', this.email)).kms)
  }

  signUp(code, name = this.name) {
    return this.account('signUp', { email: this.email, name, password, code })
  }

  /** Fills in the sign-in form. */
  async signIn() {
    await this.page.fill('#email', this.email)
    await this.page.fill('#password', password)
    await this.page.keyboard.press('Enter')
  }

  /**
   * @param {string} action
   * @param {import('playwright-core').Page | import('playwright-core').Locator} within
   */
  click(action, within = this.page) {
    return within.locator(`[data-action="${action}"]:visible`).first().click()
  }

  /** Waits for an element with a text, and returns it. */
  async see(selector, text) {
    const found = this.page.locator(selector, { hasText: text }).first()
    await found.waitFor()
    return found
  }

  row(text, pane = '.msg-main') {
    return this.see(`${pane} .msg-row:not(.pending)`, text)
  }

  async openSpace(title) {
    await (await this.see('.msg-space .msg-name', title)).click()
    await this.see('.msg-who h2', title)
  }

  async pickPerson(query, name) {
    await this.page.fill('#msg-people', query)
    await this.see('dialog [role=option]', name)
    await this.page.keyboard.press('Enter')
  }

  async createGroup(title, names, { moderated = false } = {}) {
    await this.click('new-conversation')
    await this.click('new-group', this.page.locator('.menu'))
    await this.page.fill('#msg-title', title)
    for (const name of names) await this.pickPerson(name, name)
    await this.page.setChecked('#msg-moderated', moderated)
    await this.click('confirm')
    await this.see('.msg-who h2', title)
  }

  composer(pane = '.msg-main') {
    return this.page.locator(`${pane} textarea`)
  }

  async send(text, pane = '.msg-main') {
    await this.composer(pane).fill(text)
    await this.page.keyboard.press('Enter')
  }

  /** Attaches files with the button. Each is a path, or `{ name, mimeType, buffer }`. */
  async attach(...files) {
    const [chooser] = await Promise.all([this.page.waitForEvent('filechooser'), this.click('attach')])
    await chooser.setFiles(files)
  }

  /** Waits until the draft has that many complete uploads, and sends it. */
  async sendFiles(count, text = '') {
    await this.page.locator('.msg-tray [data-state=complete]').nth(count - 1).waitFor()
    await this.send(text)
  }

  /** Saves a file of a message, and returns its name and content. */
  async download(name) {
    const card = await this.see('.msg-row:not(.pending) .msg-file', name)
    const [download] = await Promise.all([this.page.waitForEvent('download'), this.click('download', card)])
    return { name: download.suggestedFilename(), content: readFileSync(await download.path()) }
  }

  /** Searches until the results mark exactly these words, because the index follows a message with a delay. */
  async search(text, marks) {
    if (!await this.page.locator('#msg-search-text').count()) await this.click('search-messages')
    await until(`${this.name} finds ${text}`, async () => {
      await this.page.fill('#msg-search-text', text)
      await this.page.keyboard.press('Enter')
      assert.deepEqual(await this.readMarks(), marks)
      return true
    }, patience) // the first search waits for the dictionary, which loads slowly with -race
  }

  /** Waits for the results of a search, and returns their marked words. */
  async readMarks() {
    await this.page.evaluate(() => new Promise(requestAnimationFrame))
    await this.page.locator('.msg-search [aria-busy=false]').waitFor({ state: 'attached' })
    return this.page.locator('.msg-hit mark').allTextContents()
  }

  /** Clicks a button of a message's toolbar, and then items of its menu. */
  async act(text, button, ...items) {
    const row = await this.row(text)
    await row.hover()
    await this.click(button, row)
    for (const item of items) await this.click(item)
  }

  /** Waits until the stored messages of the open space are exactly these. */
  shows(texts) {
    return until(`${this.name} shows the messages`, async () => {
      assert.deepEqual(await this.page.locator('.msg-main .msg-row:not(.pending) .msg-body').allTextContents(), texts)
      return true
    })
  }

  /** Fails on accessibility violations, horizontal overflow and script errors. */
  async audit() {
    await this.page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'))
    const found = await this.page.evaluate(async () => {
      await Promise.allSettled(document.getAnimations().filter(({ effect }) => effect.getTiming().iterations !== Infinity).map((animation) => animation.finished))
      const { violations } = await window.axe.run({ runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa'] })
      const overflowing = [...document.querySelectorAll('.msg-page :is(button, a, input, textarea)')].filter((e) => e.getBoundingClientRect().right > innerWidth)
      return [...violations.map((v) => `${v.id}: ${v.nodes.map((n) => n.target).join(', ')}`), ...overflowing.map((e) => `overflows: ${e.outerHTML}`)]
    })
    assert.deepEqual([...found, ...this.errors], [])
  }
}

/** Returns a page whose `window.client` is the SDK's client of a device's user. `prepare` gets the page first. */
export async function connectSdk(browser, server, { email }, prepare) {
  const { page } = await browser.person('SDK', server.url, { tone: 440, hue: 200, prepare })
  await page.evaluate(async (credentials) => {
    const { connectMessaging } = await import('/sdk/v1/sotto.js')
    window.client = await connectMessaging({ server: location.origin, credentials: async () => credentials })
  }, { email, password })
  return page
}
