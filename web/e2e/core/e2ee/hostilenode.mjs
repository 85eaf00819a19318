// A proxy in front of a page's WebSocket, with which a test forges signaling.

/** The node as one client sees it. `rewrite` returns the frame to deliver, or null to withhold an event. */
export class Node {
  rewrite = (frame) => frame
  /** The types of the requests that get no reply. */
  ignores = []
  seen = []
  #seq = 0
  #upstreamSeq = 0
  #client

  async attach(page) {
    await page.routeWebSocket(/\/ws$/, (client) => {
      this.#client = client
      const upstream = client.connectToServer()
      client.onMessage((text) => {
        const request = { ...JSON.parse(text), lastSeq: undefined }
        if (request.type === 'join') this.#seq = this.#upstreamSeq = 0
        if (request.type === 'resume') request.lastSeq = this.#upstreamSeq
        if (!this.ignores.includes(request.type)) upstream.send(JSON.stringify(request))
      })
      upstream.onMessage((text) => {
        this.seen.push(JSON.parse(text))
        this.#upstreamSeq = this.seen.at(-1).re === undefined ? this.seen.at(-1).seq : this.#upstreamSeq
        const frame = this.rewrite(JSON.parse(text))
        if (frame?.re !== undefined) client.send(JSON.stringify(frame))
        else if (frame) this.inject(frame)
      })
    })
  }

  inject(event) {
    this.#client.send(JSON.stringify({ ...event, seq: ++this.#seq }))
  }

  last(type) {
    return this.seen.findLast((frame) => frame.type === type)
  }
}
