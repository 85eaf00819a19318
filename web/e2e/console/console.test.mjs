// The console's first run.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConsoleLab, administrator } from './console.mjs'

// Row A13.
test('the first run creates the administrator, who manages the appliance and its users (AD1)', { timeout: 240_000 }, async (t) => {
  const lab = await ConsoleLab.start({ claim: false })
  t.after(() => lab.stop())
  const code = await lab.claimCode()
  const ui = await lab.open()
  await ui.see('h1', 'Welcome to Sotto')
  await ui.fill({ code, ...administrator })
  await ui.press('submit')

  await ui.see('main[data-page=setup] summary', /Passed checks \([1-9]/)
  await ui.open('health')
  await ui.see('.stats div', /^Nodes ready1 \/ 1$/)
  await ui.open('users')
  await ui.row(administrator.email)
  await ui.press('sign-out')
  await ui.see('h1', 'Sign in')
  assert.ok(!(await lab.identity('GET', '/v1/organisations')).organisations[0].claim)
})
