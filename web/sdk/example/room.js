// Embeds the complete meeting interface as a custom element.

const { server, room } = await (await fetch('/meeting')).json()
/** @type {typeof import('@sotto-edge/sdk')} */
const { SottoRoom } = await import(`${server}/sdk/v1/sotto.js`)

const name = new URLSearchParams(location.search).get('name') ?? 'Visitor'
const element = new SottoRoom()
element.setAttribute('room', room)
element.setAttribute('name', name)
element.token = async () => (await fetch(`/token?name=${encodeURIComponent(name)}`)).text()
element.addEventListener('change', () => {
  const people = element.state?.screen === 'meeting' ? element.state.people : []
  const says = document.querySelector('#says')
  if (says) says.textContent = people.length > 0 ? `Participants: ${people.map((p) => p.name).join(', ')}.` : 'No participants yet.'
})
document.body.append(element)
