// A React component that holds an encrypted meeting while it is mounted.
import { Meeting } from '@sotto-edge/sdk'
import { useEffect, useReducer, useRef, useState } from 'react'
import { fetchToken } from './token.js'

export function Call({ server, name }: { server: string; name: string }) {
  const [meeting, setMeeting] = useState<Meeting>()
  const [notice, setNotice] = useState('')
  const [, render] = useReducer((count) => count + 1, 0)

  useEffect(() => {
    const token = () => fetchToken(name)
    const next = new Meeting({ server, token, name, microphone: true, camera: true, data: true, encryption: 'required' })
    next.on('change', render)
    next.on('encryptionAlarm', ({ kind }) => setNotice(`Security alarm: ${kind}`))
    next.data.on('wave', ({ from }) => setNotice(`${next.participants.find(({ id }) => id === from)?.name} waves`))
    next.join().catch((error) => error.code === 'interrupted' || setNotice(error.message))
    setMeeting(next)
    return () => next.leave()
  }, [server, name])

  return (
    <main>
      {meeting?.participants.map((row) => <Tile key={row.id} meeting={meeting} id={row.id} name={row.name} />)}
      <p>Security code: {meeting?.encryption.code}</p>
      <button onClick={() => meeting?.data.send('wave', '').catch((error) => setNotice(error.message))}>Wave</button>
      <p role="status">{notice}</p>
    </main>
  )
}

function Tile({ meeting, id, name }: { meeting: Meeting; id: string; name: string }) {
  const video = useRef<HTMLVideoElement>(null)
  useEffect(() => meeting.show(video.current!, id), [meeting, id])
  return (
    <figure style={{ display: 'inline-block' }}>
      <video ref={video} width={320} height={180} />
      <figcaption>{name}</figcaption>
    </figure>
  )
}
