// Embeds the complete meeting interface as a custom element, with the SDK that the appliance serves.
import { fetchToken } from './token.js'

const { server, room } = await (await fetch('/meeting')).json()
/** @type {typeof import('@sotto-edge/sdk')} */
const { SottoRoom } = await import(/* @vite-ignore */ `${server}/sdk/v1/sotto.js`)

const name = new URLSearchParams(location.search).get('name') ?? 'Visitor'
const element = new SottoRoom()
element.setAttribute('room', room)
element.setAttribute('name', name)
element.token = () => fetchToken(name)
element.addEventListener('change', () => {
  const people = element.state?.screen === 'meeting' ? element.state.people : []
  const notice = document.querySelector('#notice')
  if (notice) notice.textContent = people.length > 0 ? `Participants: ${people.map((p) => p.name).join(', ')}.` : 'No participants yet.'
})
document.body.append(element)
