// @ts-check
// Repeats the tests of a meeting in the oldest supported Firefox.
import { after, before, describe } from 'node:test'
import { startPulseAudio } from '../../lab/pulseaudio.mjs'
import { needsTool, toolPath } from '../../lab/require.mjs'

describe('Firefox ESR 128', { skip: needsTool('firefox128') || needsTool('pulseaudio') }, () => {
  /** @type {Awaited<ReturnType<typeof startPulseAudio>> | undefined} */
  let audio
  process.env['SOTTO_FIREFOX'] = toolPath('firefox128')
  process.env['SOTTO_SUITE'] &&= 'browsers' // the suite e2ee would add AV1, which this version lacks
  before(async () => { audio = await startPulseAudio() }) // this version has no mock audio device
  after(() => audio?.close())
  for (const file of ['../meetings/meeting.test.mjs', '../e2ee/e2ee-go.test.mjs']) describe(file, () => import(file))
})
