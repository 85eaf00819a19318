// Confirming a sign-in after a password reset: on an earlier device, in the console, and in the same browser.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { ConsoleLab, administrator } from '../console/console.mjs'
import { expectRefusal } from '../console/consolesteps.mjs'
import { Device, password } from '../messaging/messaging.mjs'

test('a reset opens no history until it is confirmed', { timeout: 600_000 }, async (t) => {
  const site = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>')).listen(0, '127.0.0.1').unref()
  await once(site, 'listening')
  const siteOrigin = `http://localhost:${site.address().port}`
  const lab = await ConsoleLab.start({ config: `[server]\nembedders = ["${siteOrigin}"]\n` })
  t.after(() => lab.stop())
  const bob = await lab.addUser('Bob Tanaka')
  const credential = (await lab.run('kms', 'officers', 'add', 'olga')).trim()
  const openDevice = () => Device.open(lab.browser, lab.server, bob.name, '/sign-in')
  const openMessages = async ({ page }) => {
    await page.waitForFunction(() => window.sotto?.account.state.user)
    await page.goto(`${lab.server.url}/messages`)
  }
  const resetOn = async (device) => {
    await device.page.goto(`${lab.server.url}/reset-password`)
    await device.page.fill('#email', device.email)
    await device.page.fill('#code', /^code\s+(\S+)/m.exec(await lab.run('ctl', 'users', 'reset', device.email))[1])
    await device.page.fill('#new-password', password)
    await device.page.keyboard.press('Enter')
    await openMessages(device)
  }
  const signIn = async (device) => {
    await device.page.goto(`${lab.server.url}/sign-in`)
    await device.signIn()
    await openMessages(device)
  }
  const readCode = ({ page }) => page.locator('.confirmation-code').innerText()
  const expectHistory = (device) => device.see('.msg-space', 'Project Kestrel')
  const [laptop, phone] = [await openDevice(), await openDevice()]
  await signIn(laptop)
  await laptop.createGroup('Project Kestrel', [administrator.name])

  await t.test('meetings work meanwhile, and an earlier device confirms without a reload', async () => {
    await laptop.page.goto(`${lab.server.url}/account`)
    await resetOn(phone)
    await phone.page.goto(lab.server.url)
    await phone.page.waitForFunction(() => window.sotto?.account.state.user)
    await phone.click('new')
    await phone.click('join')
    await phone.page.waitForFunction(() => window.sotto.state.media === 'connected')
    await phone.page.evaluate(() => window.sotto.leave())
    await openMessages(phone)
    const code = await readCode(phone)
    await laptop.page.fill('#confirmation-code', '00000-00000')
    await laptop.page.keyboard.press('Enter')
    await laptop.see('.confirmation .problem', 'No waiting sign-in')
    await laptop.page.fill('#confirmation-code', code.toLowerCase())
    await laptop.page.keyboard.press('Enter')
    await expectHistory(phone)
  })

  await t.test('a browser that was signed in until the reset confirms itself', async () => {
    await resetOn(laptop)
    await expectHistory(laptop)
  })

  await t.test('an officer confirms in the console, and the new password then suffices', async () => {
    await lab.run('ctl', 'devices', 'remove', phone.email)
    await phone.page.goto(`${lab.server.url}/sign-in`)
    await phone.page.waitForSelector('#email')
    await resetOn(phone)
    const code = await readCode(phone)
    const ui = await lab.signIn(administrator)
    await ui.open('sign-ins')
    await ui.row(phone.email)
    await ui.press('confirm-sign-in')
    await expectRefusal(ui, { code: '00000-00000', credential }, 'code is wrong')
    await ui.confirm({ code })
    await expectHistory(phone)
    await signIn(laptop)
    await expectHistory(laptop)
  })

  await t.test('the SDK shows the code, confirms it on an earlier device, and confirms itself', async () => {
    const openApplication = async () => {
      const { page } = await openDevice()
      await page.goto(siteOrigin)
      return page
    }
    const createGroup = (page) => page.evaluate(async ([server, email, password]) => {
      const { connectMessaging } = await import(`${server}/sdk/v1/sotto.js`)
      const client = await connectMessaging({ server, credentials: async () => ({ email, password }), showConfirmationCode: (code) => { window.code = code } })
      return (await client.createGroup({ title: 'Needs a key', members: [] })).info.title
    }, [lab.server.url, phone.email, password])
    const confirm = (page, code) => page.evaluate(async ([server, code]) => {
      const { confirmSignIn } = await import(`${server}/sdk/v1/sotto.js`)
      return confirmSignIn({ server, code }).then(() => 'confirmed', (failure) => failure.code)
    }, [lab.server.url, code])
    const [earlier, later] = [await openApplication(), await openApplication()]
    await createGroup(earlier)
    await resetOn(await openDevice())
    const created = createGroup(later)
    const code = await (await later.waitForFunction(() => window.code)).jsonValue()
    assert.equal(await confirm(later, code), 'wrong_code')
    assert.equal(await confirm(earlier, '00000-00000'), 'wrong_code')
    assert.equal(await confirm(earlier, code), 'confirmed')
    assert.equal(await created, 'Needs a key')
    await earlier.reload()
    assert.equal(await createGroup(earlier), 'Needs a key')
    assert.equal(await earlier.evaluate(() => window.code), undefined)
  })
  assert.deepEqual([...laptop.errors, ...phone.errors], [])
})
