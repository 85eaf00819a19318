// What the messages page keeps while it updates: unchanged rows, the scroll position, the selection, the focus, drafts and IME compositions.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { chromium, Server, until } from '../lab/index.ts'
import { Device } from './messaging.mjs'
import { awaitCached } from './offline.mjs'

const server = new Server()
const timeout = 240_000
const lines = 60 // a page has 50
let browser
let alice
let bob

const awaitFrames = ({ page }) => page.evaluate(async () => { for (let i = 0; i < 3; i++) await new Promise(requestAnimationFrame) })
const measureDistanceToEnd = ({ page }) => page.locator('.msg-main .msg-scroller').evaluate((e) => e.scrollHeight - e.scrollTop - e.clientHeight)

before(async () => {
  ;[browser] = await Promise.all([chromium(), server.start()])
  ;[alice, bob] = await Promise.all(['Alice Moreau', 'Bob Ito'].map((name) => Device.open(browser, server, name)))
  await alice.claim(server)
  await bob.signUp(await alice.invite(bob.email))
  await Promise.all([alice, bob].map(({ page }) => page.click('a[href="/messages"]')))
  await bob.createGroup('Plans', ['Alice'])
  await alice.openSpace('Plans')
  for (let i = 1; i <= lines; i++) await bob.send(`line ${i}.`)
  await Promise.all([alice, bob].map((device) => device.row(`line ${lines}.`)))
  await bob.see('.msg-receipts', 'Alice')
  await awaitCached(alice, [`line ${lines}.`]) // an older cache would start the first page at an earlier message
  await alice.page.reload()
  await alice.row(/Bob Ito.*line 60\./)
}, { timeout })

after(async () => {
  await browser?.close()
  await server.stop()
})

test('typing renders no row, and a new message renders only its own', { timeout }, async () => {
  await alice.page.mouse.move(0, 0)
  // Whenever a row renders, it checks the time zone once to format its time.
  await alice.page.evaluate(() => {
    const { getTimezoneOffset } = Date.prototype
    window.renders = 0
    Date.prototype.getTimezoneOffset = function (...args) {
      window.renders++
      return getTimezoneOffset.apply(this, args)
    }
  })
  await alice.composer().pressSequentially('abc')
  await until('the typing indicator', async () => {
    await bob.composer().press('x')
    return alice.page.textContent('.msg-typing')
  })
  assert.equal(await alice.page.evaluate(() => window.renders), 0)
  await bob.send('One more')
  await Promise.all([alice, bob].map((device) => device.row('One more')))
  await bob.see('.msg-receipts', 'Alice')
  assert.equal(await alice.page.evaluate(() => window.renders), 2, 'its row, and its conversation in the list')
})

test('an IME composition continues while a message arrives', { timeout }, async () => {
  await alice.composer().fill('')
  const input = await alice.page.context().newCDPSession(alice.page)
  await input.send('Input.imeSetComposition', { text: 'かくにん', selectionStart: 4, selectionEnd: 4 })
  await bob.send('Interruption')
  await alice.row('Interruption')
  await input.send('Input.insertText', { text: '確認' })
  assert.equal(await alice.composer().inputValue(), '確認')
})

test('the history stays at its end while a draft grows', { timeout }, async () => {
  await alice.composer().fill('a\nb\nc\nd\ne')
  await awaitFrames(alice)
  await alice.page.keyboard.type('f')
  await awaitFrames(alice)
  assert.ok(await measureDistanceToEnd(alice) <= 1)
})

// Row C17.
test('a row keeps its position, selection and focus while the rows around it change', { timeout }, async () => {
  const row = await alice.row('line 15.')
  const top = await row.evaluate((e) => {
    e.focus()
    getSelection().selectAllChildren(e.querySelector('.msg-text p'))
    e.closest('.msg-scroller').scrollTop = e.offsetTop - 10 // near enough to the top to load the previous page
    return e.getBoundingClientRect().top
  })
  const assertUnchanged = async () => {
    await awaitFrames(alice)
    const state = await row.evaluate((e, expected) => ({
      moved: Math.abs(e.getBoundingClientRect().top - expected) > 2, selection: getSelection().toString().trim(), focused: e === document.activeElement,
    }), top)
    assert.deepEqual(state, { moved: false, selection: 'line 15.', focused: true })
  }
  await alice.row('line 1.')
  await assertUnchanged()
  await bob.send('Below')
  await alice.row('Below')
  await assertUnchanged()
  await bob.page.press('.msg-scroller', 'Home')
  for (const text of ['line 3.', 'line 15.']) {
    await bob.act(text, 'react', 'emoji-👍')
    await (await alice.row(text)).locator('.msg-chip').waitFor()
    await assertUnchanged()
  }
  await Promise.all([alice, bob].map((device) => device.click('latest')))
  assert.ok(await measureDistanceToEnd(alice) <= 1)
})

test('drafts outlast an edit, a panel, another space and a change of language, and the focus returns', { timeout }, async () => {
  const { page } = alice
  await alice.send('My own')
  await alice.composer().fill('main draft')
  await alice.act('My own', 'message-menu', 'edit')
  assert.equal(await page.inputValue('textarea:focus'), 'My own')
  await page.keyboard.press('Escape')

  await alice.act('My own', 'reply')
  await page.fill('.msg-panel textarea:focus', 'thread draft')
  await page.keyboard.press('Escape')
  assert.equal(await page.inputValue('.msg-main textarea:focus'), 'main draft')
  await alice.act('My own', 'reply')
  assert.equal(await page.inputValue('.msg-panel textarea:focus'), 'thread draft')
  for (const action of ['details', 'search-messages']) {
    await alice.click(action)
    await page.keyboard.press('Escape')
    await alice.see(`[data-action=${action}]:focus`)
  }

  for (const action of ['new-conversation', 'new-direct']) await alice.click(action)
  await alice.see('#msg-people:focus')
  await alice.pickPerson('bob', 'Bob Ito')
  await alice.see('.msg-who h2', 'Bob Ito')
  assert.equal(await page.inputValue('textarea:focus'), '')
  await alice.openSpace('Plans')
  for (const action of ['account-menu', 'language-ja']) await alice.click(action)
  await alice.see('.msg-sidebar h1', 'メッセージ')
  assert.equal(await page.inputValue('textarea:focus'), 'main draft')
  assert.deepEqual([...alice.errors, ...bob.errors], [])
})

test('Enter before the suggestions arrive chooses only the owner of an address', { timeout }, async () => {
  const { page } = bob
  /** Both events fall within one task, so no search can end between them. @param {string} text */
  const typeAndEnter = (text) => page.locator('#msg-people').evaluate(async (input, value) => {
    Object.assign(input, { value }).dispatchEvent(new InputEvent('input', { bubbles: true }))
    await Promise.resolve() // the field renders
    const options = document.querySelectorAll('dialog [role=option]').length
    return { options, submits: input.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', bubbles: true, cancelable: true })) }
  }, text)
  await bob.click('new-conversation')
  await bob.click('new-group', page.locator('.menu'))
  for (const text of ['Alice Moreau', alice.email.slice(0, -1)]) {
    assert.deepEqual(await typeAndEnter(text), { options: 0, submits: false })
    await bob.see('dialog [role=option]', 'Alice Moreau')
    await awaitFrames(bob)
    assert.equal(await page.locator('dialog .msg-chip').count(), 0)
  }
  assert.deepEqual(await typeAndEnter(alice.email), { options: 0, submits: false })
  await bob.see('dialog .msg-chip', 'Alice Moreau')
  assert.equal(await page.inputValue('#msg-people'), '')
})
