// Keyboard steps that the tests of the console's pages for accounts, keys and messaging share.
import assert from 'node:assert/strict'
import { until } from '../lab/index.ts'
import { endConversion } from '../lab/systemevents.mjs'

/** Types into a picker, and selects the option with a label by the arrow keys. The keys of an input method must do nothing. */
export async function pick(ui, name, text, label) {
  await ui.page.locator(`[role=combobox][name="${name}"]`).fill(text)
  await ui.see('[role=option]', label)
  for (const key of ['Enter', 'Escape']) assert.ok(await endConversion(ui, `[role=combobox][name="${name}"]`, key), key)
  while (!await ui.page.locator('[role=option][aria-selected=true]', { hasText: label }).count()) await ui.page.keyboard.press('ArrowDown')
  await ui.page.keyboard.press('Enter')
  await ui.see('.chips li', label)
}

/** Returns the value in the open dialog, and closes it. */
export async function readSecret(ui) {
  const value = await (await ui.see('dialog[open] .copy code')).innerText()
  await closeDialog(ui)
  return value
}

export async function closeDialog(ui) {
  await ui.page.keyboard.press('Escape')
  await ui.page.locator('dialog').waitFor({ state: 'detached' })
}

/** Fills in and submits the form of the page that has the first of the fields, and waits for the result or a question. */
export async function submitForm(ui, values) {
  await ui.fill(values)
  const form = ui.page.locator(`main form:has([name="${Object.keys(values)[0]}"])`).first()
  const button = ui.action('submit', form)
  await button.evaluate((element) => {
    element.settled = false
    new MutationObserver(() => { element.settled = element.ariaBusy !== 'true' }).observe(element, { attributes: true })
  })
  await ui.press(button)
  await until('the form is submitted', () => button.evaluate((element) => element.settled || document.querySelector('dialog[open]') !== null))
  assert.deepEqual(await form.locator('[role=alert]').allInnerTexts(), [])
}

/** Submits the open dialog, and waits for an error with a text. */
export async function expectRefusal(ui, values, text) {
  await ui.see('dialog[open]')
  await ui.fill(values)
  await ui.press(ui.action('submit', ui.page.locator('dialog[open]')))
  await ui.see('dialog[open] [role=alert]', text)
}
