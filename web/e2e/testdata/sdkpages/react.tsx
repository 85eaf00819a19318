import { StrictMode } from 'react'
import { createRoot } from 'react-dom/client'
import { Call } from './call.js'

const { server } = await (await fetch('/meeting')).json()
const name = new URLSearchParams(location.search).get('name') ?? 'Guest'
createRoot(document.querySelector('#root')!).render(<StrictMode><Call server={server} name={name} /></StrictMode>)
