// Makes Chromium start encoded transforms as WebKit does. A sender or receiver passes its frames untouched until the worker has had the
// `rtctransform` event, the page has learned of that, and the worker has run one more task.

/** Ends every frame that has bypassed the worker. */
const mark = 'bypassed the frame worker'

/** In the frame worker. It also reports each received frame that has the mark, as it comes from the node. */
function startLateInWorker(mark) {
  const placeholders = new Map()
  const stall = (ms) => { for (const end = performance.now() + ms; performance.now() < end;); }
  const inspect = (options) => new TransformStream({
    transform(frame, controller) {
      if (!options.source && new TextDecoder('latin1').decode(frame.data).includes(mark)) self.postMessage({ late: 'marked' })
      controller.enqueue(frame)
    },
  })
  self.addEventListener('message', (event) => {
    const { late, id, options, readable, writable, stallMs } = event.data
    if (!late) return
    event.stopImmediatePropagation()
    stall(stallMs)
    if (late === 'crash') throw new Error('the worker dies')
    if (late === 'create') {
      const [input, output] = [inspect(options), new TransformStream()]
      placeholders.set(id, { input, output })
      self.onrtctransform({ transformer: { options, readable: input.readable, writable: output.writable } })
      self.postMessage({ late: 'created', id })
    } else if (late === 'start') {
      self.postMessage({ late: 'started', id })
    } else {
      readable.pipeTo(placeholders.get(id).input.writable).catch(() => {})
      placeholders.get(id).output.readable.pipeTo(writable).catch(() => {})
    }
  })
}

/** In the page. `late.stallMs` stalls the worker before each of its two tasks, once for all transforms that appear together. */
function startLateInPage({ mark, prelude, stallMs }) {
  const late = window.late = { stallMs, waiting: 0, started: 0, startedSources: [], bypassed: { sent: 0, received: 0 }, marked: 0, worker: null }
  const workers = new WeakSet()
  let transforms = 0
  window.RTCRtpScriptTransform = class {
    constructor(worker, options) { Object.assign(this, { worker, options }) }
  }
  function attach({ worker, options }) {
    const [id, stallMs] = [transforms++, workers.has(worker) && late.waiting > 0 ? 0 : late.stallMs]
    if (!workers.has(worker)) {
      late.waiting = 0
      late.startedSources = []
      worker.addEventListener('message', ({ data }) => { if (data.late === 'marked') late.marked++ })
    }
    workers.add(late.worker = worker)
    late.waiting++
    const { readable, writable } = this.createEncodedStreams()
    const [reader, writer] = [readable.getReader(), writable.getWriter()]
    const bypass = async () => {
      for (let frame; (frame = (await reader.read()).value);) {
        late.bypassed[options.source ? 'sent' : 'received']++
        if (options.source) frame.data = Uint8Array.of(...new Uint8Array(frame.data), ...new TextEncoder().encode(mark)).buffer
        writer.write(frame).catch(() => {})
      }
    }
    bypass().catch(() => {})
    worker.addEventListener('message', ({ data }) => {
      if (data.id !== id) return
      if (data.late === 'created') return worker.postMessage({ late: 'start', id, stallMs })
      reader.releaseLock()
      writer.releaseLock()
      worker.postMessage({ late: 'connect', id, readable, writable, stallMs: 0 }, [readable, writable])
      late.waiting--
      late.started++
      if (options.source) late.startedSources.push(options.source)
    })
    worker.postMessage({ late: 'create', id, options, stallMs })
  }
  for (const { prototype } of [RTCRtpSender, RTCRtpReceiver]) Object.defineProperty(prototype, 'transform', { set: attach })
  // The SDK's worker is a blob.
  window.Blob = new Proxy(Blob, {
    construct: (target, [parts = [], options]) => new target(parts.some((part) => part.includes?.('onrtctransform')) ? [prelude, ...parts] : parts, options),
  })
}

/** Returns the `prepare` option of a person whose transforms start late. */
export const startTransformsLate = (stallMs) => async (page) => {
  const prelude = `(${startLateInWorker})(${JSON.stringify(mark)});`
  await page.addInitScript(startLateInPage, { mark, prelude, stallMs })
  await page.context().route('**/assets/worker-*.js', async (route) => {
    const script = await (await route.fetch()).text()
    // The account's worker must come from the server, or it cannot open its WebSocket to it.
    await (script.includes('onrtctransform') ? route.fulfill({ contentType: 'text/javascript', body: prelude + script }) : route.continue())
  })
}
