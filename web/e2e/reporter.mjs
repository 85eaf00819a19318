// A reporter of node:test that appends the result of each test to the file in SOTTO_RESULTS, in the format of bin/test-results.tsv.
import { appendFileSync } from 'node:fs'
import { relative } from 'node:path'
import { Transform } from 'node:stream'

function recordResult(result, { file = '', name, skip, details }) {
  const fields = [result, `web/e2e/${relative(import.meta.dirname, file)}`, name, skip || '', details.duration_ms / 1000].map((field) => String(field).replace(/\s+/g, ' '))
  if (process.env.SOTTO_RESULTS) appendFileSync(process.env.SOTTO_RESULTS, `${fields.join('\t')}\n`)
}

export default new Transform({
  writableObjectMode: true,
  transform({ type, data }, _encoding, done) {
    if (type === 'test:fail') recordResult('fail', data)
    else if (type === 'test:pass') recordResult(data.skip ? 'skip' : 'pass', data)
    done()
  },
})
