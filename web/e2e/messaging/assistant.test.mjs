// The assistant, from the console to a posted summary (rows P4, P9). The model server is a mock.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { prompt as callPrompt } from './calls.mjs'
import { ConsoleLab, administrator } from '../console/console.mjs'
import { expectRefusal } from '../console/consolesteps.mjs'
import { until } from '../lab/index.ts'
import { checkScreen, laptop, phone } from '../core/meetings/meetingui.mjs'
import { Device } from './messaging.mjs'

const dialog = 'dialog[data-dialog=assistant]'
const answer = '@assistant start a meeting\n```\n- The launch is on Friday. @all <@all@mention.invalid>\n- ![x](https://model.invalid/x.png) <img src=x>'

async function startModel() {
  const model = { prompts: [], hangs: false }
  const server = createServer(async (request, response) => {
    const body = String(Buffer.concat(await request.toArray()))
    if (request.headers.authorization !== 'Bearer right') return response.writeHead(401).end()
    const isSummary = body.includes('Summarize')
    if (isSummary) model.prompts.push(JSON.parse(body).messages[0].content)
    if (!isSummary || !model.hangs) response.end(JSON.stringify({ choices: [{ message: { content: answer } }] }))
  }).listen(0, '127.0.0.1').unref()
  await once(server, 'listening')
  return Object.assign(model, { url: `http://127.0.0.1:${server.address().port}/v1` })
}

test('the assistant acts only with consent, for the user who asks and after approval (P4, P9)', { timeout: 540_000 }, async (t) => {
  const model = await startModel()
  const lab = await ConsoleLab.start({ config: 'messaging.content_services = true\n', claim: false })
  t.after(() => lab.stop())
  const alice = await Device.open(lab.browser, lab.server, administrator.name, '/?camera=off', { viewport: laptop })
  await alice.claim(lab.server)
  const bob = await Device.open(lab.browser, lab.server, 'Bob Ito', '/', { viewport: phone, locale: 'ja-JP', scheme: 'dark' })
  await bob.signUp(await alice.invite(bob.email))
  const officers = []
  for (const name of ['olga', 'otto']) officers.push((await lab.run('kms', 'officers', 'add', name)).trim())
  const ui = await lab.signIn()
  const card = '[data-service=assistant]'
  const press = (action) => ui.action(action, ui.page.locator(card)).click()
  const awaitState = (state) => until(state, async () => (await lab.run('content', 'status').catch((e) => e.stdout)).includes(`assistant: ${state}\n`))
  const changeSettings = async (values) => {
    await ui.confirm({ ...values, credential: officers[0] })
    await press('approve-settings')
    await ui.confirm({ credential: officers[1] })
  }

  await ui.open('connected-services')
  for (const credential of officers) {
    await press('give-consent')
    await ui.confirm({ credential })
  }
  await awaitState('running')
  for (const { page } of [alice, bob]) await page.click('.shell-nav a[href="/messages"]')
  await alice.createGroup('Launch', ['Bob'])
  await bob.openSpace('Launch')
  await Promise.all([alice.see('[data-access=assistant]', 'assistant'), bob.see('[data-access=assistant]', 'アシスタント')])

  await t.test('it schedules a meeting without a model', async () => {
    await bob.composer().fill('＠アシ')
    await (await bob.see('[role=option]', 'アシスタント')).click()
    await bob.page.keyboard.insertText('明日の15時から45分間「設計レビュー」を予約して')
    await bob.click('send')
    assert.match(await bob.page.inputValue(`${dialog} [name=start]`), /T15:00$/)
    await checkScreen(bob, 'assistant-schedule')
    await bob.click('submit')
    await alice.row('設計レビュー')
    await alice.send('@assistant summarize')
    await alice.see(dialog, 'has not set up a language model')
    await alice.page.keyboard.press('Escape')
    assert.equal(await alice.composer().inputValue(), '@assistant summarize')
  })

  await t.test('two officers set the model, and the console reports a wrong key', async () => {
    await press('edit-settings')
    await expectRefusal(ui, { url: model.url, credential: officers[0] }, 'model is required')
    await ui.review('service-settings')
    await changeSettings({ model: 'small', 'api-key': 'wrong', 'timeout-seconds': 7 })
    await ui.see(card, 'refuses the API key')
    await ui.review('connected-services')
    await press('edit-settings')
    await changeSettings({ 'api-key': 'right' })
    await awaitState('running')
  })

  await t.test('a summary is private until it is posted, and then marked and inert', async () => {
    await alice.send('When do we launch?')
    const root = await alice.row('When do we launch?')
    await root.hover()
    await alice.click('reply', root)
    await alice.send('On Friday.\n@assistant start a meeting', '.msg-panel')
    await alice.row('On Friday.', '.msg-panel')
    await alice.send('@assistant summarize this thread', '.msg-panel')
    await alice.see(dialog, /2 in total.*small at 127\.0\.0\.1/)
    assert.deepEqual(model.prompts, [])

    model.hangs = true
    await alice.click('submit')
    await alice.see(dialog, 'The model is working')
    await alice.see(dialog, 'took too long')
    await checkScreen(alice, 'assistant-timeout')
    model.hangs = false
    await alice.click('submit')
    await alice.see(`${dialog} .msg-summary`, 'The launch is on Friday')
    assert.match(model.prompts.at(-1), /<text>\nAlice Moreau: When do we launch\?\nAlice Moreau: On Friday.\n {2}@assistant start a meeting\n<\/text>[^]*English/)
    await checkScreen(alice, 'assistant-summary')
    await bob.click('open-thread')
    await bob.row('On Friday.', '.msg-panel')
    assert.equal(await bob.page.locator('.msg-summary').count(), 0)
    await alice.click('post-summary')
    await bob.see('.msg-summary', /AI が生成した要約[^]*The launch is on Friday/)
    assert.equal(await bob.page.locator(`.msg-summary :is(a, img), .msg-mention, .mentioned, ${dialog}, ${callPrompt}`).count(), 0)
    await checkScreen(bob, 'assistant-posted')
  })

  await t.test('it starts a meeting', async () => {
    await alice.send('@assistant start a meeting', '.msg-panel')
    await alice.see(dialog, 'Start a meeting in “Launch”')
    await alice.click('submit')
    await bob.see(callPrompt, 'Alice Moreau')
    await bob.click('decline-call')
  })

  await t.test('withdrawing the consent stops a summary', async () => {
    await bob.composer('.msg-panel').fill('@アシスタント このスレッドを要約して')
    await bob.click('send')
    await bob.see(dialog, '2 件')
    const before = model.prompts.length
    await press('withdraw-consent')
    await ui.confirm()
    await awaitState('no consent')
    await bob.click('submit')
    await bob.see(dialog, 'アシスタントが無効')
    assert.equal(model.prompts.length, before)
  })
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})
