// The web client at another origin than server.url.
import { test } from 'node:test'
import { ConsoleLab, administrator } from '../console/console.mjs'
import { Device } from '../messaging/messaging.mjs'

test('the messages page names the right origin', { timeout: 200_000 }, async (t) => {
  const lab = await ConsoleLab.start({ config: '[server]\nurl = "https://localhost:8443"\n' })
  t.after(() => lab.stop())
  const alice = await Device.open(lab.browser, { url: 'https://127.0.0.1:8443' }, administrator.name, '/messages')
  await t.test('a busy button has enough contrast', async () => {
    await (await alice.see('form .button.primary')).evaluate((button) => button.setAttribute('aria-busy', 'true'))
    await alice.audit()
  })
  await alice.signIn()
  await alice.see('main', 'Open https://localhost:8443 and sign in there.')
  await alice.audit()
})
