// An encrypted meeting in React. Nothing here is specific to a clinic.
import { Meeting } from '@sotto-edge/sdk'
import { useEffect, useReducer, useRef, useState } from 'react'

/** Holds a meeting while the component is mounted, and renders it again on every change. */
export function useMeeting(server: string, name: string, token: () => Promise<string>) {
  const [meeting, setMeeting] = useState<Meeting>()
  const [notice, setNotice] = useState('')
  const [warning, setWarning] = useState('')
  const [, render] = useReducer((count) => count + 1, 0)

  useEffect(() => {
    const saved = `rejoin ${location.hash}`
    const next = new Meeting({ server, token, name, microphone: true, camera: true, encryption: 'required', rejoinToken: sessionStorage.getItem(saved) ?? '' })
    next.on('change', render)
    next.on('consent', render)
    next.on('rejoinToken', (rejoinToken) => sessionStorage.setItem(saved, rejoinToken))
    next.on('recordingEnded', ({ reason }) => setWarning(reason === 'stopped' ? '' : `The recording has ended (${reason}).`))
    next.on('lobby', (state) => setNotice(state ? 'Please wait to be admitted.' : ''))
    next.on('keyHolder', ({ name }) => setNotice(`${name} can see and hear this meeting.`))
    next.on('encryptionAlarm', ({ kind }) => setNotice(`Security alarm: ${kind}`))
    next.on('over', ({ over }) => {
      if (over === 'left' || over === 'failed') return
      setMeeting(undefined)
      setNotice(over === 'replaced' ? 'This link was opened somewhere else.' : 'The visit is over.')
    })
    next.join().catch((error) => error.code === 'interrupted' || setNotice(error.code === 'turned_away' ? 'The visit is over.' : error.message))
    setMeeting(next)
    return () => next.leave()
  }, [server, name, token])

  return { meeting, notice, setNotice, warning: meeting?.isRecorded ? '' : warning }
}

export function Call({ meeting, onError }: { meeting: Meeting; onError: (message: string) => void }) {
  return (
    <section onClick={() => meeting.soundOn()}>
      {meeting.people.map((row) => <Tile key={row.id} meeting={meeting} id={row.id} name={row.name} />)}
      <p>Security code: {meeting.encryption.code} {meeting.isRecorded && <strong>This visit is being recorded.</strong>}</p>
      {meeting.pendingConsent.length > 0 && (
        <p role="alert">
          Nobody can see or hear you, because the server may be able to listen.
          <button onClick={() => meeting.agree(meeting.pendingConsent)}>Send anyway</button>
        </p>
      )}
      {meeting.chat.map((line) => <p key={line.id}>{line.name}: {line.text}</p>)}
      <form action={(form) => meeting.say(String(form.get('text'))).catch((error: Error) => onError(error.message))}>
        <label>Message <input name="text" required /></label>
        <button>Send</button>
      </form>
    </section>
  )
}

function Tile({ meeting, id, name }: { meeting: Meeting; id: string; name: string }) {
  const video = useRef<HTMLVideoElement>(null)
  useEffect(() => meeting.show(video.current!, id), [meeting, id])
  return (
    <figure>
      <div><video ref={video} width={320} height={180} /></div>
      <figcaption>{name}</figcaption>
    </figure>
  )
}
