// The harness of the admin console's browser tests.
//
//     const lab = await ConsoleLab.start()          an appliance, a browser and the first administrator
//     const ui = await lab.signIn()                 or lab.signInWithToken(), or lab.signIn(await lab.addUser('Aiko Sato', ['auditor']))
//     await ui.open('turn'); await ui.press(ui.action('end', await ui.row('alice'))); await ui.confirm(); await ui.review('turn')
//     await lab.stop()                              fails if a page threw or violated the Content Security Policy
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { callIdentity, readClaimCode } from '../identity/operator.ts'
import { Server, chromium, pictures, until } from '../lab/index.ts'

export const password = 'seven quiet geese at noon'
export const administrator = { name: 'Alice Moreau', email: 'alice@example.org', password }

const axeSource = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')

export class ConsoleLab {
  errors = []
  /** @type {Awaited<ReturnType<typeof chromium>>} */
  browser
  /** @type {Server} */
  server

  /** Without `claim`, the installation has no account yet. `devices` is that of `chromium`. */
  static async start({ config = '', claim = true, devices = 0, server = new Server(config) } = {}) {
    const lab = Object.assign(new ConsoleLab(), { server })
    lab.browser = await chromium({ devices, more: ['--ignore-certificate-errors'] })
    try {
      await server.start()
      if (claim) await lab.signUp(administrator, await lab.claimCode())
    } catch (error) {
      await lab.stop() // a running browser would keep the test process alive
      throw error
    }
    return lab
  }

  /** By name, because WebAuthn refuses an IP address. */
  get url() {
    return `https://localhost:${new URL(this.server.admin).port}/console/`
  }

  /** Calls the admin API with the node's token. */
  admin(method, path, body) {
    return this.server.call(method, path, body)
  }

  /** Calls the identity API on its local operator socket. */
  identity(method, path, body) {
    return callIdentity(this.server, method, path, body)
  }

  /** Runs the CLI against the appliance, and returns its standard output. */
  run(...args) {
    return this.server.run(...args)
  }

  claimCode() {
    return readClaimCode(this.server)
  }

  /** Creates an account through the web client. */
  async signUp(user, code) {
    const client = await this.browser.person(user.name, this.server.url, { tone: 440, hue: 200, kiosk: false })
    await until('the web client', () => client.do(() => Boolean(window.sotto?.account)))
    await client.do((form) => window.sotto.account.do.signUp(form), { ...user, code })
    await client.close()
  }

  /** Creates an account with roles, and returns it for signIn. */
  async addUser(name, roles = []) {
    const user = { name, email: `${name.split(' ')[0].toLowerCase()}@example.org`, password }
    const { code } = await this.identity('POST', '/v1/invitations', { email: user.email, roles: ['member', ...roles] })
    await this.signUp(user, code)
    return user
  }

  /** Opens the console in a new browser profile. `options` are those of `browser.person`. */
  async open(options = {}) {
    const prepare = async (page) => {
      page.on('pageerror', (error) => this.errors.push(error.stack))
      page.on('console', (message) => message.text().includes('Content Security Policy') && this.errors.push(message.text()))
      await options.prepare?.(page)
    }
    const { page } = await this.browser.person('', this.url, { scheme: 'light', kiosk: false, viewport: { width: 1360, height: 860 }, ...options, prepare })
    page.setDefaultTimeout(Number(process.env.SOTTO_UI_TIMEOUT_MS ?? 60_000))
    return new ConsolePage(page)
  }

  async signIn(user = administrator, options = {}) {
    const ui = await this.open(options)
    await ui.enterPassword(user)
    await ui.see('.workspace')
    return ui
  }

  async signInWithToken(token = this.server.token, options = {}) {
    const ui = await this.open(options)
    await ui.enterToken(token)
    await ui.see('.workspace')
    return ui
  }

  async stop() {
    await this.browser?.close()
    await this.server.stop()
    assert.deepEqual(this.errors, [])
  }
}

export class ConsolePage {
  /** @param {import('playwright-core').Page} page */
  constructor(page) {
    this.page = page
  }

  async enterPassword({ email, password: secret }) {
    await this.fill({ email, password: secret })
    await this.page.keyboard.press('Enter')
  }

  async enterToken(token) {
    await this.see('.standalone')
    if (await this.action('use-token').count() > 0) await this.press('use-token')
    await this.fill({ token })
    await this.page.keyboard.press('Enter')
  }

  /** Goes to a page by its ID and parameters. */
  async open(id, ...parameters) {
    await this.page.evaluate((hash) => { location.hash = hash }, `#/${[id, ...parameters].map(encodeURIComponent).join('/')}`)
    await this.see(`main[data-page="${id}"] h1`)
  }

  /** Goes to a page through the navigation, by keyboard. */
  async navigate(id) {
    const link = `a[href="#/${id}"]`
    const section = await this.see(`.sidebar details:has(${link})`)
    if (!(await section.evaluate(({ open }) => open))) await this.press(section.locator('summary'))
    await this.press(section.locator(link))
    await this.see(`main[data-page="${id}"] h1`)
  }

  /** Waits for an element with a text, and returns its locator. */
  async see(selector, text) {
    const found = this.page.locator(selector, { hasText: text }).first()
    await found.waitFor().catch(async (error) => {
      throw new Error(`${error.message}\nThe page shows:\n${(await this.page.locator('main, dialog, .notices').allInnerTexts()).join('\n')}`)
    })
    return found
  }

  row(text) {
    return this.see('tbody tr', text)
  }

  async rowGone(text) {
    await this.page.locator('tbody tr', { hasText: text }).first().waitFor({ state: 'detached' })
  }

  /**
   * Returns the locator of the button with an `action` property.
   * @param {string} name
   * @param {import('playwright-core').Page | import('playwright-core').Locator} within
   */
  action(name, within = this.page) {
    return within.locator(`[data-action="${name}"]:visible`).first()
  }

  /** Reaches a control with the Tab key alone, and activates it. A string names an action. */
  async press(target, key = 'Enter') {
    const control = typeof target === 'string' ? this.action(target) : target
    await control.waitFor()
    for (let presses = 0; ; presses++) {
      const step = await control.evaluate((element) => {
        if (element === document.activeElement) return ''
        return element.compareDocumentPosition(document.activeElement) & Node.DOCUMENT_POSITION_FOLLOWING ? 'Shift+Tab' : 'Tab'
      })
      if (!step) break
      assert.ok(presses < 300, `${control} cannot be reached by keyboard`)
      await this.page.keyboard.press(step)
    }
    await this.page.keyboard.press(key)
  }

  /** Presses a control that downloads a file, and returns the file's name and content. */
  async download(target) {
    const [file] = await Promise.all([this.page.waitForEvent('download'), this.press(target)])
    return { name: file.suggestedFilename(), content: readFileSync(await file.path()) }
  }

  /** Sets fields by name, in the open dialog if there is one. */
  async fill(values) {
    const scope = await this.page.locator('dialog[open]').count() > 0 ? 'dialog[open]' : 'main'
    for (const [name, value] of Object.entries(values)) {
      const field = this.page.locator(`${scope} [name="${name}"]`).first()
      if (typeof value === 'boolean') await field.setChecked(value)
      else if (await field.evaluate((element) => element.tagName === 'SELECT')) await field.selectOption(value)
      else await field.fill(String(value))
    }
  }

  /** Fills in and submits the open dialog, and waits until it has closed or another has replaced it. */
  async confirm(values = {}) {
    const dialog = await (await this.see('dialog[open]')).elementHandle()
    await this.fill(values)
    await this.press(this.action('submit', this.page.locator('dialog[open]')))
    const outcome = await until('the dialog closes', () => dialog.evaluate((element) => !element.isConnected || element.querySelector('[role=alert]')?.innerText))
    assert.equal(outcome, true)
  }

  /** Fills in the page's settings, saves them, and waits until they are applied. */
  async saveSettings(values) {
    const form = await this.see('[data-form=settings]')
    await this.fill(values)
    await this.press(this.action('submit', form))
    await form.locator('.spinner').waitFor({ state: 'detached' })
    await this.see('.notices', 'Settings applied')
  }

  /** Checks the current view with axe in English (light) and Japanese (dark), and saves both screenshots if SOTTO_PICTURES is set. */
  async review(name) {
    const { page } = this
    await page.locator('.loading').first().waitFor({ state: 'detached' })
    if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axeSource)
    for (const [language, colorScheme] of [['ja', 'dark'], ['en', 'light']]) {
      await page.emulateMedia({ colorScheme })
      await page.evaluate((value) => {
        const select = Object.assign(document.querySelector('.preferences [name=language]'), { value })
        select.dispatchEvent(new Event('change'))
      }, language)
      await this.see(`html[lang=${language}]`)
      await page.evaluate(() => scrollTo(0, 0))
      if (process.env.SOTTO_PICTURES) await page.screenshot({ path: join(pictures, `console-${name}-${language}.png`), fullPage: true })
      const problems = await page.evaluate(async () => {
        const { violations } = await window.axe.run({ runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa'], resultTypes: ['violations'] })
        const overflows = document.documentElement.scrollWidth > innerWidth ? ['the page scrolls horizontally'] : []
        return [...overflows, ...violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`)]
      })
      assert.deepEqual(problems, [], `${name} in ${language}`)
    }
  }
}
