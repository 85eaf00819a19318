// A custom meeting interface: one tile per participant and four buttons.
import { join } from '@sotto-edge/sdk'
import { fetchToken } from './token.js'

const { server } = await (await fetch('/meeting')).json()

const form = /** @type {HTMLFormElement} */ (document.querySelector('#join'))
const bar = /** @type {HTMLFormElement} */ (document.querySelector('#bar'))
const devices = /** @type {HTMLSelectElement} */ (bar.elements.namedItem('devices'))
const notice = /** @type {HTMLElement} */ (document.querySelector('#notice'))
const stage = /** @type {HTMLElement} */ (document.querySelector('main'))

form.addEventListener('submit', async (e) => {
  e.preventDefault()
  const name = String(new FormData(form).get('name'))
  const token = () => fetchToken(name)
  form.hidden = true
  notice.textContent = 'Joining …'
  try {
    showMeeting(await join({ server, token, name, microphone: true, camera: true, encryption: 'required' }))
  } catch (problem) {
    notice.textContent = String(problem)
    form.hidden = false
  }
})
form.querySelector('button')?.removeAttribute('disabled') // until now, it would reload the page

/** @param {import('@sotto-edge/sdk').Meeting} meeting */
function showMeeting(meeting) {
  /** @type {Map<string, { figure: HTMLElement, caption: HTMLElement, end: () => void }>} */
  const tiles = new Map()

  const draw = () => {
    const here = new Set(meeting.participants.map((p) => p.id))
    for (const [id, { figure, end }] of tiles) {
      if (here.has(id)) continue
      end()
      figure.remove()
      tiles.delete(id)
    }
    for (const { id, name, kind, presence } of meeting.participants) {
      let tile = tiles.get(id)
      if (!tile) {
        const figure = document.createElement('figure')
        const video = document.createElement('video')
        const caption = document.createElement('figcaption')
        figure.append(video, caption)
        stage.append(figure)
        tile = { figure, caption, end: meeting.show(video, id) }
        tiles.set(id, tile)
      }
      const notes = [id === meeting.me && 'you', kind !== 'person' && kind, presence !== 'here' && presence].filter(Boolean)
      tile.caption.textContent = (name || 'Unnamed') + (notes.length > 0 ? ` (${notes.join(', ')})` : '')
      tile.figure.classList.toggle('speaking', meeting.speaker === id)
    }
    for (const source of /** @type {const} */ (['microphone', 'camera', 'screen'])) {
      const button = /** @type {HTMLButtonElement} */ (bar.elements.namedItem(source))
      button.setAttribute('aria-pressed', String(meeting.own[source].on))
    }
  }

  bar.hidden = false
  notice.textContent = ''
  meeting.on('change', draw)
  meeting.on('keyHolder', ({ name }) => { notice.textContent = `${name} has the meeting's keys.` })
  meeting.on('encryptionAlarm', ({ kind }) => { notice.textContent = `Security alarm: ${kind}` })
  meeting.on('chat', ({ name, text }) => { notice.textContent = `${name}: ${text}` })
  meeting.on('problem', ({ source, problem }) => { notice.textContent = `${source}: ${problem}` })
  meeting.on('over', ({ over }) => {
    notice.textContent = `The meeting is over (${over}).`
    stage.replaceChildren()
    tiles.clear()
    bar.hidden = true
    form.hidden = false
  })
  bar.onclick = ({ target }) => {
    if (!(target instanceof HTMLButtonElement)) return
    const { name } = target
    if (name === 'leave') meeting.leave()
    else if (name === 'microphone' || name === 'camera' || name === 'screen') void meeting.set(name, !meeting.own[name].on)
  }
  devices.onchange = () => void meeting.use('camera', { id: devices.value })
  void meeting.devices().then(({ camera }) => devices.replaceChildren(...camera.map(({ id, label }) => new Option(label, id))))
  draw()
}
