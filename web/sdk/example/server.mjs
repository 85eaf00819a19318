// The back end of a clinic with one doctor. It keeps its visits in memory, and a link's secret stands in for
// your sign-in. The package's README says how to run it.
import { randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { Application, createRecordingKey } from '@sotto-edge/sdk/server'
import * as vite from 'vite'

const { SOTTO_URL: server = 'https://localhost:8443', SOTTO_API_KEY: apiKey = '', PORT: port = '5180' } = process.env
const application = new Application({ server, apiKey })
const { room } = await application.createRoom({ roomName: 'consulting-room', encryption: 'required', lobby: true, hideHistory: true })

const doctor = { id: 'doctor', name: 'Doctor', secret: randomUUID() }
/** @type {{ id: string, name: string, secret: string, isOver: boolean, recordingKeys: string[] }[]} */
const visits = []
/** @param {{ secret: string }} user */
const formatLink = ({ secret }) => `http://localhost:${port}/#${secret}`

async function listVisits() {
  const waiting = await application.listWaiting(room)
  return Promise.all(visits.map(async (visit) => ({
    id: visit.id, name: visit.name, link: formatLink(visit), isOver: visit.isOver,
    isWaiting: waiting.some(({ subject }) => subject === visit.id),
    videos: await Promise.all(visit.recordingKeys.map((key) => application.getRecording(key).then(({ state }) => state, () => ''))),
  })))
}

/**
 * Executes a request of the page.
 *
 * @param {string} action
 * @param {{ secret?: string, name?: string, visit?: string, video?: number }} body
 */
async function callApi(action, body) {
  const user = [doctor, ...visits.filter(({ isOver }) => !isOver)].find(({ secret }) => secret === body.secret)
  if (!user) throw new Error('This link is not valid, or its visit is over.')
  if (action === 'user') return { server, name: user.name, isDoctor: user === doctor }
  // The link can be mailed days ahead, because the token is signed only now.
  if (action === 'token') return application.signToken({ room, subject: user.id, name: user.name, role: user === doctor ? 'host' : 'participant', singleSession: true })

  if (user !== doctor) throw new Error('Only the doctor can do this.')
  if (action === 'visits') return listVisits()
  if (action === 'schedule') return visits.push({ id: randomUUID(), name: String(body.name).slice(0, 64), secret: randomUUID(), isOver: false, recordingKeys: [] })

  const visit = visits.find(({ id }) => id === body.visit)
  if (!visit) throw new Error('There is no such visit.')
  if (action === 'recording-key') return visit.recordingKeys[visit.recordingKeys.push(createRecordingKey()) - 1]
  if (action === 'video') return application.downloadRecording(visit.recordingKeys[body.video ?? 0] ?? '')
  if (action !== 'end') throw new Error('There is no such action.')
  visit.isOver = true
  return application.removeParticipant(room, { subject: visit.id })
}

const pages = await vite.createServer({ server: { middlewareMode: true } })
createServer(async (request, response) => {
  if (!request.url?.startsWith('/api/')) return pages.middlewares(request, response)
  try {
    const result = await callApi(request.url.slice('/api/'.length), Object(await json(request)))
    response.setHeader('content-type', result instanceof Blob ? result.type : 'application/json')
    response.end(result instanceof Blob ? Buffer.from(await result.arrayBuffer()) : JSON.stringify(result))
  } catch (error) {
    response.writeHead(400, { 'content-type': 'text/plain' }).end(error instanceof Error ? error.message : '')
  }
}).listen(Number(port), '127.0.0.1', () => console.log(`Open ${formatLink(doctor)} as the doctor.`))
