// Three nodes in network namespaces behind nginx. The node that owns a meeting is killed, and the meeting continues.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import { officerFlags, runKms } from '../e2ee/approval.mjs'
import { chatDuring, checkMedia, cr, ff, findOwner, joinBrowser, joinGoClient, killOwner, scratch, selectedPair, small, startCluster, timeout } from './clusterlab.mjs'
import { awaitNumbers, embedders, joinWithSdk, sendNumbers, servePages } from '../media/flush.mjs'
import { link, pictures, root, sameSecurityCode, spawnWatched, until } from '../../lab/index.ts'
import { Device } from '../../messaging/messaging.mjs'
import { awaitSegment, fillStreamDialog, listConnectors, listenRtmp, toggleStream } from '../../recording/streaming.mjs'
import { unless } from '../../suites.mjs'
import { describeVideo, downloadVideo, openNewestRecording, setRecording, startMeetingSignedIn } from '../../recording/video.mjs'
import { copyViewerLink, viewerState, watches } from '../e2ee/viewers.mjs'

// AV1, N5: automatic failover of call control and media.
test('an encrypted meeting of Chromium, Firefox and a Go client survives two killed owners', { timeout }, async (t) => {
  const cluster = await startCluster(t)
  const room = await cluster.call('open')
  const people = await Promise.all([
    joinBrowser(cr, cluster, room, 'Ann', 523), joinBrowser(ff, cluster, room, 'Ben', 784), joinGoClient(cluster, room, 'Bot', 1175),
  ])
  const code = await sameSecurityCode(people)
  await checkMedia(people)

  const first = await killOwner(cluster, room, people, 'first')
  await cluster.call('start', { node: first })
  // An offer covers two takeovers, so the third owner restarts ICE once to rank its standby.
  const second = await killOwner(cluster, room, people, 'second', 'kill', 1)
  assert.notEqual(second, first)
  assert.equal(await sameSecurityCode(people), code)
  assert.equal((await people[2].state()).plaintext, 0)

  // The third owner still orders the group's commits.
  await cluster.call('leave', { name: 'Bot' })
  assert.notEqual(await sameSecurityCode(people.slice(0, 2)), code)
  cluster.passed = true
})

test('Firefox has a working pair with every standby after each ICE restart', { skip: unless('cluster'), timeout }, async (t) => {
  const cluster = await startCluster(t)
  const ben = await joinBrowser(ff, cluster, await cluster.call('open'), 'Ben', 784)
  const listPairs = () => ben.do(async () => {
    const stats = await window.sotto.pc.getStats()
    return [...stats.values()].filter((s) => s.type === 'candidate-pair' && s.state === 'succeeded')
      .map((s) => ({ port: stats.get(s.localCandidateId).port, node: stats.get(s.remoteCandidateId).address }))
  })
  const oldPorts = new Set()
  for (let restarts = 0; restarts < 10; restarts++) {
    const pairs = await until(`Firefox reaches three nodes after ${restarts} restarts`, async () => {
      const fresh = (await listPairs()).filter((pair) => !oldPorts.has(pair.port))
      return new Set(fresh.map((pair) => pair.node)).size === 3 && fresh
    })
    for (const pair of pairs) oldPorts.add(pair.port)
    await pause(1000)
    await ben.do(() => window.sotto.restart())
  }
  cluster.passed = true
})

test('with two nodes and the database on a third machine, Chromium keeps its meeting through a power loss', { skip: unless('cluster'), timeout }, async (t) => {
  const cluster = await startCluster(t, '', { pair: true })
  assert.equal(Object.keys(cluster.nodes).length, 2)
  const room = await cluster.call('open')
  const people = await Promise.all([joinBrowser(cr, cluster, room, 'Ann', 523), joinBrowser(cr, cluster, room, 'Ben', 784)])
  const code = await sameSecurityCode(people)
  await checkMedia(people)

  await killOwner(cluster, room, people, 'power', 'power-off')
  assert.equal(await sameSecurityCode(people), code)
  const takeover = readFileSync(cluster.nodes[await findOwner(cluster, room)].log, 'utf8').match(/meeting taken over.*\(database\).*/)
  assert.ok(takeover, 'the database has granted the takeover')
  t.diagnostic(takeover[0])
  cluster.passed = true
})

test('while the database fails over, the pages of guests say so and join by themselves', { skip: unless('cluster'), timeout }, async (t) => {
  const cluster = await startCluster(t, '', { pair: true })
  const room = await cluster.call('open')
  await cluster.call('power-off-primary')
  const people = []
  for (const [name, language, tone, text] of [['Ann', 'en', 523, 'database is failing over'], ['Ben', 'ja', 784, 'データベースが切り替え中']]) {
    const person = await cr.person(name, link(cluster, room, name).replace('lang=en', `lang=${language}`), { tone, hue: tone % 360, ...small })
    await person.page.getByText(text).waitFor()
    if (process.env.SOTTO_PICTURES) await person.page.screenshot({ path: join(pictures, `database-failover-${language}.png`) })
    people.push(person)
  }
  // The load balancer may fail over too.
  await people[0].page.route('**/token', (route) => route.abort(), { times: 1 })
  await people[0].page.waitForEvent('requestfailed')
  await cluster.call('promote')
  for (const person of people) await until(`${person.name} is connected`, async () => (await person.state()).media === 'connected')
  assert.equal(await people[0].page.getByText('database is failing over').count(), 0)
  await checkMedia(people)
  cluster.passed = true
})

// The firewall of each node drops UDP from the clients to the media port.
for (const [transport, config, type] of [
  ['TURN', 'turn = {enabled = true, shared_ports = false}\nmedia.tcp = false', /^relay$/],
  ['ICE-TCP', '', /^(host|prflx)$/],
]) {
  test(`browsers that use ${transport} recover from a killed owner`, { skip: unless('cluster'), timeout }, async (t) => {
    const cluster = await startCluster(t, config)
    const clients = new URL(cluster.url).hostname
    for (const node of Object.keys(cluster.nodes)) await cluster.call('filter', { node, text: `-A INPUT -p udp -s ${clients} --dport 8443 -j DROP` })
    const room = await cluster.call('open')
    const people = await Promise.all([joinBrowser(cr, cluster, room, 'Ann', 523), joinBrowser(ff, cluster, room, 'Ben', 784)])
    await checkMedia(people)
    const identities = () => Promise.all(people.map(async (p) => (await p.state()).me))
    const before = await identities()
    const node = await findOwner(cluster, room)
    await cluster.call('protected', { node })
    await cluster.call('kill', { node })
    const { address } = cluster.nodes[await findOwner(cluster, room)]
    for (const p of people) {
      // An ICE restart may follow, during which no pair is selected.
      const pair = await until(`${p.name} uses ${address}`, () => selectedPair(p).then((found) => found?.remote === address && found))
      assert.match(pair.type, type)
    }
    await checkMedia(people)
    assert.deepEqual(await identities(), before, 'the sessions continue')
    cluster.passed = true
  })
}

test('flushed data messages arrive in a cascaded meeting, although the owner fails at once', { skip: unless('cluster'), timeout }, async (t) => {
  const cluster = await startCluster(t, `cluster.cascade_threshold = 1\n${embedders}`)
  t.after(servePages())
  const room = await cluster.call('open')
  const receivers = []
  for (const [browser, name] of [[cr, 'Ann'], [ff, 'Ben']]) receivers.push(await joinWithSdk(browser, cluster.url, room, name, { topics: ['single', 'burst'] }))
  const owner = await findOwner(cluster, room)
  const onEdge = await joinBrowser(cr, cluster, room, 'Cy', 523)
  assert.notEqual((await selectedPair(onEdge)).remote, cluster.nodes[owner].address)
  const sender = await joinWithSdk(cr, cluster.url, room, 'Dan')
  await sendNumbers(sender, 'single', 5, { batch: 1 })
  await awaitNumbers(receivers, 'single', 5)
  await sendNumbers(sender, 'burst', 60, { leave: true })
  await cluster.call('kill', { node: owner })
  await awaitNumbers(receivers, 'burst', 60)
  cluster.passed = true
})

test('browsers on three nodes share an encrypted meeting through the loss of the trunks, an edge and the owner', { skip: unless('cluster'), timeout }, async (t) => {
  const cluster = await startCluster(t, 'cluster.cascade_threshold = 1')
  const room = await cluster.call('open')
  const people = []
  for (const [browser, name, tone] of [[cr, 'Ann', 523], [ff, 'Ben', 784], [cr, 'Cy', 1175]]) people.push(await joinBrowser(browser, cluster, room, name, tone))
  const nodesInUse = () => Promise.all(people.map(async (p) => {
    const { remote } = await selectedPair(p)
    return Object.keys(cluster.nodes).find((node) => cluster.nodes[node].address === remote)
  }))
  const identities = () => Promise.all(people.map(async (p) => (await p.state()).me))
  await sameSecurityCode(people)
  await checkMedia(people)
  const [owner, , edge] = await nodesInUse()
  assert.equal(new Set(await nodesInUse()).size, 3)
  const before = await identities()

  const filterTrunks = async (action) => { // the first payload byte of a trunk datagram is 8
    for (const node of Object.keys(cluster.nodes)) await cluster.call('filter', { node, text: `${action} INPUT -p udp -m u32 --u32 0>>22&0x3C@8>>24=8 -j DROP` })
  }
  await filterTrunks('-A')
  await until('the outage is logged', () => readFileSync(cluster.nodes[owner].log, 'utf8').includes('trunk does not answer'))
  await filterTrunks('-D')
  await checkMedia(people)
  assert.deepEqual(await identities(), before)

  await awaitProtectedEdges(cluster)
  await cluster.call('kill', { node: edge })
  await until('Cy has left the edge', async () => (await nodesInUse())[2] !== edge)
  await checkMedia(people)

  await cluster.call('start', { node: edge })
  await cluster.call('protected', { node: owner })
  await awaitProtectedEdges(cluster)
  await cluster.call('kill', { node: owner })
  await findOwner(cluster, room)
  await checkMedia(people)
  assert.deepEqual(await identities(), before)
  cluster.passed = true
})

async function awaitProtectedEdges(cluster) {
  for (const node of Object.keys(cluster.nodes)) {
    const read = (name) => cluster.call('metric', { node, text: `sotto_cluster_${name}` })
    await until(`the edges on ${node} are protected`, async () => await read('protected_edges') === await read('edges'))
  }
}

async function findMediaNode(cluster, person) {
  const pair = await selectedPair(person)
  return Object.keys(cluster.nodes).find((node) => cluster.nodes[node].address === pair?.remote)
}

/** Injects a fault into the media node of the last person, checks that the meeting continues unchanged, and logs the gaps. */
async function surviveFault(t, cluster, people, fault) {
  const describe = async () => [await sameSecurityCode(people), ...await Promise.all(people.map(async (p) => (await p.state()).me))]
  const [before, node] = [await describe(), await findMediaNode(cluster, people.at(-1))]
  await Promise.all(people.map((p) => p.do(() => {
    const last = new Map()
    window.gaps = { audio: 0, video: 0 }
    setInterval(() => {
      for (const receiver of window.sotto.pc.getReceivers()) {
        const [{ kind }, at] = [receiver.track, receiver.getSynchronizationSources()[0]?.timestamp]
        window.gaps[kind] = Math.max(window.gaps[kind], Math.round(at - last.get(receiver)) || 0)
        last.set(receiver, at)
      }
    }, 20)
  })))
  const sent = await chatDuring(people, fault, async () => {
    await cluster.call(fault, { node })
    await until(`media has left ${node}`, async () => ![node, undefined].includes(await findMediaNode(cluster, people.at(-1))))
    await checkMedia(people)
  })
  for (const p of people) {
    await until(`${p.name} has every chat message`, async () => (await p.state()).chat.length === sent.flat().length)
    t.diagnostic(`longest gaps of ${p.name} in ms: ${JSON.stringify(await p.do(() => window.gaps))}`)
  }
  assert.deepEqual(await describe(), before)
  return node
}

test('Chromium keeps its session when its edge loses power', { skip: unless('cluster'), timeout }, async (t) => {
  const cluster = await startCluster(t, 'cluster.cascade_threshold = 1', { onlyChromium: true })
  const room = await cluster.call('open')
  const people = [await joinBrowser(cr, cluster, room, 'Ann', 523), await joinBrowser(cr, cluster, room, 'Ben', 784)]
  await checkMedia(people)
  await awaitProtectedEdges(cluster)
  assert.notEqual(await findOwner(cluster, room), await surviveFault(t, cluster, people, 'power-off'))
  cluster.passed = true
})

test('Chromium leaves the nodes that it cannot reach, in a new meeting and in a running one', { skip: unless('cluster'), timeout }, async (t) => {
  const cluster = await startCluster(t, '', { onlyChromium: true })
  const room = await cluster.call('open')
  const checkMove = async (node) => { // the browsers share one address, so the node stays in service
    assert.notEqual(await findOwner(cluster, room), node)
    assert.equal(await cluster.call('metric', { node, text: 'sotto_cluster_stranded_clients' }), 0)
  }
  const nodes = Object.keys(cluster.nodes)
  for (const node of nodes) await cluster.call('cut-from-clients', { node }) // the owner is not known yet
  const joining = Promise.all([joinBrowser(cr, cluster, room, 'Ann', 523), joinBrowser(cr, cluster, room, 'Ben', 784)])
  const first = await findOwner(cluster, room)
  for (const node of nodes.filter((name) => name !== first)) await cluster.call('filter', { node, text: '-F' })
  const people = await joining
  await checkMedia(people)
  await checkMove(first)
  await cluster.call('filter', { node: first, text: '-F' })

  await cluster.call('protected', { node: await findOwner(cluster, room) })
  await checkMove(await surviveFault(t, cluster, people, 'cut-from-clients'))
  cluster.passed = true
})

// ME9: connectors on other machines. Both are connected through nginx, so they use whichever node it picks.
test('an encrypted live stream survives its nodes and its connector (ME9)', { timeout: 600_000, skip: unless('cluster') }, async (t) => {
  const cluster = await startCluster(t, '', { services: true })
  const [first] = Object.keys(cluster.nodes)
  const kms = { binary: process.env.SOTTO_BIN ?? join(root, 'bin/sotto'), data: cluster.nodes[first].data }
  const config = join(scratch, 'streaming.toml')
  writeFileSync(config, `[streaming]
server_url = "${cluster.url}"
server_token = "${await cluster.call('ctl', { node: first, args: ['stream', 'token'] })}"
server_ca_file = "${cluster.cert}"
destinations = ["Video site=rtmp://127.0.0.1:1935/live/"]
[kms]
roots_file = "${join(kms.data, 'kms-certificate.pem')}"
`)
  const connectors = ['a', 'b'].map((name) => {
    const child = spawnWatched(kms.binary, ['streaming', '--config', config, '--data', join(scratch, name)], { stdio: ['ignore', 'ignore', 'pipe'] })
    const connector = { child, log: '' }
    child.stderr.on('data', (text) => { connector.log += text })
    t.after(() => {
      child.kill('SIGKILL')
      if (!cluster.passed) console.log(`log of connector ${name}:\n${connector.log.slice(-4000)}`)
    })
    return connector
  })
  for (const connector of connectors) {
    const [, key] = await until('the connector asks for approval', () => /kms approve streaming (\S+)/.exec(connector.log))
    for (const officer of officerFlags(kms)) runKms(kms, 'approve', 'streaming', key, officer)
  }
  const listen = (name) => {
    const rtmp = listenRtmp('rtmp://127.0.0.1:1935/live/s3cret', join(scratch, name))
    t.after(rtmp.close)
    return rtmp
  }
  const { room, hostToken } = await cluster.call('host')
  const ann = await cr.person('Ann', `${link(cluster, room, 'Ann')}#host=${hostToken}`, { tone: 523, hue: 200, ...small })
  const ben = await cr.person('Ben', link(cluster, room, 'Ben'), { tone: 784, hue: 90, ...small })
  await sameSecurityCode([ann, ben])
  let rtmp = listen('first')
  await fillStreamDialog(ann, 'Video site', 's3cret', 'encrypted')
  await toggleStream(ann)
  await awaitSegment(rtmp.dir, [ann, ben])

  const inspect = async () => JSON.parse(await cluster.call('ctl', { node: await findOwner(cluster, room), args: ['--json', 'stream', room] }))
  const before = await inspect()
  for (const role of ['owner', 'link']) {
    const owner = await findOwner(cluster, room)
    await cluster.call('protected', { node: owner })
    const node = role === 'owner' ? owner : (await until('the connector is connected', inspect)).node
    await cluster.call('kill', { node })
    // Only a new frame can show a camera that is off.
    await ben.do(() => window.sotto.camera(false))
    await awaitSegment(rtmp.dir, [ann, ben], { unseen: [ben] })
    await ben.do(() => window.sotto.camera(true))
    await awaitSegment(rtmp.dir, [ann, ben])
    assert.equal(rtmp.ended, false, `the RTMP connection ended with the ${role}'s node`)
    await cluster.call('start', { node })
  }
  assert.equal((await until('the connector is connected', inspect)).connector, before.connector)

  connectors.find(({ log }) => log.includes('live stream started')).child.kill('SIGKILL')
  await until('the RTMP connection has ended', () => rtmp.ended)
  rtmp = listen('second')
  await awaitSegment(rtmp.dir, [ann, ben])
  const later = await inspect()
  assert.ok(later.encrypted && later.id === before.id && later.connector !== before.connector, JSON.stringify(later))
  await sameSecurityCode([ann, ben])
  assert.equal((await listConnectors(ben)).length, 1)
  cluster.passed = true
})

/** Starts a cluster with approved recorders, and an encrypted meeting that Ann records. */
async function startRecordedMeeting(t) {
  const cluster = await startCluster(t, 'recording.enabled = true', { services: true })
  const nodes = Object.values(cluster.nodes)
  const first = { binary: process.env.SOTTO_BIN ?? join(root, 'bin/sotto'), data: nodes[0].data, url: cluster.url }
  for (const { log } of nodes) {
    const [, key] = await until('the connector asks for approval', () => [...readFileSync(log, 'utf8').matchAll(/kms approve recorder (\S+)/g)].at(-1))
    for (const officer of officerFlags(first)) runKms(first, 'approve', 'recorder', key, officer)
  }
  const { host: ann, room } = await startMeetingSignedIn(cr, first, 'Ann', { tone: 523, hue: 200 })
  const ben = await cr.person('Ben', link(cluster, room, 'Ben'), { tone: 784, hue: 90, ...small })
  await sameSecurityCode([ann, ben])
  await setRecording(ann, true)
  return { cluster, room, ann, ben }
}

test('an encrypted recording survives a cut from the clients with a late host, and a power loss (N10)', { timeout: 900_000, skip: unless('cluster') }, async (t) => {
  const { cluster, room, ann, ben } = await startRecordedMeeting(t)
  const countReattachments = () => Object.values(cluster.nodes).flatMap(({ log }) => readFileSync(log, 'utf8').match(/recording connector reattached/g) ?? []).length
  const debug = await ann.page.context().newCDPSession(ann.page)
  await debug.send('Debugger.enable')
  for (const fault of ['cut-from-clients', 'power-off']) {
    await pause(5000)
    const [node, before] = [await findOwner(cluster, room), countReattachments()]
    await cluster.call('protected', { node })
    if (fault === 'cut-from-clients') await Promise.all([new Promise((resolve) => debug.once('Debugger.paused', resolve)), debug.send('Debugger.pause')])
    await cluster.call(fault, { node })
    await until('the meeting has moved', async () => await cluster.call('owner', { room }) !== node)
    if (fault === 'cut-from-clients') {
      await pause(17_000)
      await debug.send('Debugger.resume')
    }
    await until(`the recording continues after ${fault}`, () => countReattachments() > before, 90_000)
    await cluster.call('heal', { node })
    if (fault === 'power-off') await cluster.call('start', { node })
  }
  for (const [p, other] of [[ann, ben], [ben, ann]]) await p.seesAndHears([other])
  await pause(6000)
  await setRecording(ann, false)
  for (const p of [ann, ben]) {
    await until(`the recorder has none of ${p.name}’s keys`, async () => (await p.encryption()).keyHolders.length === 2)
    assert.deepEqual((await p.encryption()).alarms, [])
  }
  await ben.close()

  const row = await openNewestRecording(ann)
  const seconds = describeVideo(await downloadVideo(ann, row, join(scratch, 'faults.mp4')), [ann, ben])
  t.diagnostic(JSON.stringify(seconds))
  assert.doesNotMatch(await row.textContent(), /unreachable/)
  assert.doesNotMatch(seconds.Ben, /-{17}/, 'Ben is recorded while the host is late')
  for (const letters of Object.values(seconds)) for (const part of [letters.slice(0, 5), letters.slice(-5)]) assert.match(part, /\+\+/, letters)
  cluster.passed = true
})

test('the parts of an encrypted recording on two nodes, whose connectors have different keys, become one video (N10)', { timeout: 900_000, skip: unless('cluster') }, async (t) => {
  const { cluster, room, ann, ben } = await startRecordedMeeting(t)
  const findRecorder = async () => (await ben.encryption()).members.find((m) => m.connector?.kind === 'recorder')
  const before = await until('Ben knows the recorder', findRecorder)
  await pause(7000)
  const node = await findOwner(cluster, room)
  await cluster.call('protected', { node })
  await cluster.call('kill', { node })
  const later = await until('another recorder has joined', async () => {
    const recorder = await findRecorder()
    return recorder?.connector.key !== before.connector.key && recorder
  })
  assert.equal(later.connector.certification.state, 'certified')
  await Promise.all([cluster.call('start', { node }), pause(7000)])
  await setRecording(ann, false)
  for (const p of [ann, ben]) assert.deepEqual((await p.encryption()).alarms, [])
  await ben.close()

  const row = await openNewestRecording(ann)
  await until('the video has all parts', async () => await row.getAttribute('data-state') === 'ready' && !/unreachable/.test(await row.textContent()), 600_000)
  const seconds = describeVideo(await downloadVideo(ann, row, join(scratch, 'takeover.mp4')), [ann, ben])
  t.diagnostic(JSON.stringify(seconds))
  for (const letters of Object.values(seconds)) {
    assert.ok(letters.length >= 13, letters)
    for (const part of [letters.slice(0, 5), letters.slice(-5)]) assert.match(part, /\+\+/, letters)
  }
  cluster.passed = true
})

// N11: nginx spreads the viewers' requests over all nodes.
test('the viewers of an encrypted link play on through a takeover and the rekeys after it', { timeout, skip: unless('cluster') }, async (t) => {
  const cluster = await startCluster(t)
  const { room, hostToken } = await cluster.call('host')
  const ann = await cr.person('Ann', `${link(cluster, room, 'Ann')}#host=${hostToken}`, { tone: 523, hue: 200, ...small })
  await sameSecurityCode([ann])
  const url = await copyViewerLink(ann)
  const viewers = [await cr.person('Vic', url, {}), await ff.person('Val', url, {})]
  const allWatch = (speakers) => Promise.all(viewers.map((viewer) => watches(viewer, speakers)))
  await allWatch([ann])
  for (const viewer of viewers) await viewer.do(() => { window.firstConnection = window.sotto.pc })

  const node = await findOwner(cluster, room)
  await cluster.call('protected', { node })
  await cluster.call('kill', { node })
  await until('another node owns the meeting', async () => await findOwner(cluster, room) !== node)
  await allWatch([ann])
  const bot = await joinGoClient(cluster, room, 'Bot', 1175)
  await allWatch([ann, bot])
  assert.equal(await copyViewerLink(ann), url)

  await ann.do(() => window.sotto.leave()) // the Go client wraps the next key
  await until('the video is the bot\'s', async () => (await viewerState(viewers[0])).sender === 'Bot')
  await pause(1000)
  await allWatch([bot])
  for (const viewer of viewers) {
    assert.equal((await viewerState(viewer)).alarms, 0)
    assert.ok(await viewer.do(() => window.sotto.pc === window.firstConnection), `${viewer.name} has kept the connection`)
  }
  cluster.passed = true
})

// A10: the page keeps the DPoP nonce that one node gives it during the outage.
test('the messages page recovers from a database outage without a reload', { timeout, skip: unless('cluster') }, async (t) => {
  const cluster = await startCluster(t, '', { services: true })
  const server = { data: cluster.nodes.n1.data, url: cluster.url }
  const ann = await Device.open(cr, server, 'Ann')
  await ann.claim(server)
  await ann.page.goto(`${cluster.url}/messages`)
  await ann.createGroup('Notes', [])
  await ann.send('before')
  await ann.row('before')

  await cluster.call('stop-database')
  await Promise.all([ann.page.waitForResponse((response) => 'dpop-nonce' in response.headers()), ann.send('during')])
  await cluster.call('start-database')
  await ann.row('during')

  const refused = []
  ann.page.on('response', (response) => response.status() === 401 && refused.push(response.url()))
  for (const text of ['first', 'second', 'third']) {
    await ann.send(text)
    await ann.row(text)
  }
  assert.deepEqual(refused, [])
  cluster.passed = true
})

// A5: fan-out in the kernel.
test('an encrypted meeting stays on the kernel path through a new next hop, a NAT rule, a takeover and an upgrade', { timeout, skip: unless('cluster') }, async (t) => {
  const cluster = await startCluster(t)
  const room = await cluster.call('open')
  const people = await Promise.all([joinBrowser(cr, cluster, room, 'Ann', 523), joinBrowser(ff, cluster, room, 'Ben', 784)])
  const code = await sameSecurityCode(people)
  let node = await findOwner(cluster, room)
  const run = (on, script) => cluster.call('run', { node: on, args: ['sh', '-ec', script] })
  const readMetric = (name) => cluster.call('metric', { node, text: `sotto_sfu_${name}_total` })
  const checkKernelShare = async (step) => {
    await checkMedia(people)
    const [sentBefore, kernelBefore] = [await readMetric('transport_rtp_out'), await readMetric('kernel_packets')]
    await until('1000 more packets', async () => await readMetric('transport_rtp_out') > sentBefore + 1000)
    const share = (await readMetric('kernel_packets') - kernelBefore) / (await readMetric('transport_rtp_out') - sentBefore)
    const summary = `${step}: ${(100 * share).toFixed(1)} % of the packets in the kernel`
    t.diagnostic(summary)
    assert.ok(share >= 0.9, summary)
    await checkMedia(people)
  }
  await checkKernelShare('start')

  const router = Object.keys(cluster.nodes).find((name) => name !== node)
  await run(router, 'cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 | tee conf/*/send_redirects; iptables -A FORWARD -p udp')
  await run(node, `ip route add ${new URL(cluster.url).hostname} via ${cluster.nodes[router].address}`)
  await checkKernelShare('next hop')
  const forwarded = parseInt(await run(router, 'iptables -nvxL FORWARD 1'))
  assert.ok(forwarded >= 900, `the new next hop has forwarded ${forwarded} packets`)

  await run(node, 'iptables -t nat -A POSTROUTING -o eth0 -j MASQUERADE')
  await checkKernelShare('NAT rule')

  await killOwner(cluster, room, people, 'first')
  node = await findOwner(cluster, room)
  await checkKernelShare('takeover')

  await cluster.call('ctl', { node, args: ['node', 'upgrade', node] })
  node = await findOwner(cluster, room)
  await checkKernelShare('upgrade')
  assert.equal(await sameSecurityCode(people), code)
  for (const p of people) assert.equal(await p.do(() => window.sotto.stats.rejoins), 0, p.name)
  cluster.passed = true
})
