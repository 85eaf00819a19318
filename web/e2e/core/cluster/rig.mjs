// Drives test/clustertest/rig, which runs a cluster in network namespaces.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream'
import { binary as sotto } from '../../lab/index.ts'
import { buildProgram } from '../../lab/programs.mjs'

export const buildRig = (binary) => buildProgram('./test/clustertest/rig', binary)

/** Returns the description of the cluster, with `call` to send the rig a request and `stop` to end it. */
export async function startRig(binary, config, { services = false, program = sotto, env = {} } = {}) {
  const rig = spawn(binary, [program, config, String(services)], {
    env: { ...process.env, ...env, SOTTO_BENCH_NAMESPACE: '1' }, stdio: ['pipe', 'pipe', 'inherit'], // run.mjs has set up the namespace
  })
  const exited = once(rig, 'exit')
  const lines = createInterface({ input: rig.stdout })[Symbol.asyncIterator]()
  const read = async () => {
    const { value, done } = await lines.next()
    assert.ok(!done, 'the rig has exited')
    const { result, error } = JSON.parse(value)
    assert.ok(!error, error)
    return result
  }
  return Object.assign(await read(), {
    call(op, fields) {
      rig.stdin.write(`${JSON.stringify({ op, ...fields })}\n`)
      return read()
    },
    async stop() {
      rig.stdin.end()
      assert.deepEqual(await exited, [0, null], 'the rig has failed, or a node has crashed')
    },
  })
}

/** Forwards each connection to a port of the cluster's address to the node that `selectNode` names. Returns the port's URL. */
export async function forwardPort(cluster, port, selectNode) {
  const { hostname } = new URL(cluster.url)
  const listener = createServer((client) => {
    const target = new URL(`tcp://${cluster.nodes[selectNode()].https}`)
    pipeline(client.unref(), connect(Number(target.port), target.hostname).unref(), client, () => {})
  }).listen(port, hostname).unref()
  await once(listener, 'listening')
  return `https://${hostname}:${listener.address().port}`
}
