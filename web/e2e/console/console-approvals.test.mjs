// Services are approved in the console, by a single administrator and then by two officers.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { ConsoleLab, administrator } from './console.mjs'
import { expectRefusal, readSecret } from './consolesteps.mjs'
import { until } from '../lab/index.ts'
import { Device } from '../messaging/messaging.mjs'

const config = `messaging.content_services = true
recording.enabled = true
sip.enabled = true
streaming.destinations = ["live=rtmp://127.0.0.1:1935/live/"]
`

test('officers approve services and DLP providers without a shell', { timeout: 280_000 }, async (t) => {
  const checked = []
  const provider = createServer(async (request, response) => {
    checked.push(`${request.url} ${Buffer.concat(await request.toArray())}`)
    response.setHeader('content-type', 'application/json').end('{"action":"allow"}')
  }).listen(0, '127.0.0.1').unref()
  await once(provider, 'listening')
  const providerUrl = `http://127.0.0.1:${provider.address().port}`
  const lab = await ConsoleLab.start({ config })
  t.after(() => lab.stop())
  const key = (await lab.run('kms', 'officers', 'add', 'alice', '--single-administrator')).trim()
  const kit = `BEGIN SOTTO RECOVERY KIT\nversion: 1;\nseal-key: 00;\nofficer-key: ${key};\nchecksum: 00;\nEND SOTTO RECOVERY KIT\n`
  const ui = await lab.signIn()
  const awaitRunning = (service) => until(`${service} runs`, async () => (await lab.run('content', 'status').catch((e) => e.stdout)).includes(`${service}: running`))
  const awaitCheck = (path) => until(`${path} gets the message`, () => checked.some((request) => request.startsWith(path) && request.includes('quarterly figures')))
  const openApproval = async (service) => ui.press(ui.action('give-consent', await ui.row(service)))

  await t.test('one officer approves DLP and a provider with the recovery kit', async () => {
    await ui.open('dlp-providers')
    await ui.see('.callout', 'Single-administrator mode')
    await ui.press('give-consent')
    await ui.review('approval')
    await ui.confirm({ credential: kit })
    await ui.press('add-provider')
    await expectRefusal(ui, { name: 'first', url: 'ftp://127.0.0.1/', history: true, credential: kit }, 'https URL')
    await ui.review('provider-add')
    await ui.confirm({ url: `${providerUrl}/first` })
    assert.match(await readSecret(ui), /^whsec_/)

    const member = await Device.open(lab.browser, lab.server, administrator.name, '/sign-in')
    await member.signIn()
    await member.page.waitForFunction(() => window.sotto?.account.state.user)
    await member.page.goto(`${lab.server.url}/messages`)
    await member.createGroup('Finance', [])
    await member.send('The quarterly figures')
    await member.page.locator('[data-access=services]', { hasText: 'a single administrator' }).waitFor()
    await awaitCheck('/first')
  })

  await t.test('one officer approves the connectors', async () => {
    await ui.open('consent')
    for (const [type, name] of [['recorder', 'Recording connector'], ['telephone', 'Telephone gateway'], ['streaming', 'Streaming connector']]) {
      await openApproval(name)
      await ui.confirm({ credential: key })
      await ui.row(new RegExp(`${type}-[0-9a-f]{8}`))
    }
    await until('the KMS certifies them', async () => await lab.server.metric('sotto_fault{fault="connector_not_approved"}') === 0)
    await ui.review('consent-single')
  })

  await t.test('after raising the mode, each decision takes two officers', async () => {
    await ui.open('officers')
    await ui.review('officers-single')
    await ui.press('require-two')
    await ui.confirm({ name: 'otto', credential: kit })
    const second = await readSecret(ui)

    await ui.open('consent')
    await openApproval('Message search')
    await ui.confirm({ credential: kit })
    await openApproval('Requested by alice')
    await expectRefusal(ui, { credential: kit }, 'independent officer')
    await ui.confirm({ credential: second })
    await awaitRunning('search')

    await ui.open('dlp-providers')
    await ui.press('add-provider')
    await ui.confirm({ name: 'second', url: `${providerUrl}/second`, history: true, credential: kit })
    await readSecret(ui)
    await ui.page.setViewportSize({ width: 390, height: 800 })
    await ui.review('providers-phone')
    await ui.press('approve-provider')
    await ui.review('provider-approve')
    assert.ok(!checked.some((request) => request.startsWith('/second')))
    await ui.confirm({ credential: second })
    await awaitCheck('/second')
    await ui.press(ui.action('remove-provider', await ui.row('first')))
    await ui.confirm()
    await ui.rowGone('first')
  })
})
