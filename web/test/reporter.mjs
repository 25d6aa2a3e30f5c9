// A reporter for node --test. It prints a line for each test, and ends with the summary.
import { inspect } from 'node:util'
import { fromRoot, patternOf, summarize } from './summary.mjs'

const isFiltered = ({ skip }) => /name does not match/.test(skip)

// A file is a test of its own if it cannot load, crashes or has no test.
const isWholeFile = ({ name }) => name.endsWith('.test.mjs')

function resultOf(data, outermost, stderr) {
  const { error, duration_ms: ms } = data.details
  const file = fromRoot(outermost.file)
  const result = { action: 'pass', file, name: isWholeFile(data) ? '' : data.name, ms }
  if (data.skip) return { ...result, action: 'skip', reason: data.skip === true ? 'the test gives no reason' : data.skip }
  if (!error) return result
  if (isWholeFile(data)) return { ...result, action: 'fail', reason: `${error.message}\n${stderr}`, repeat: `node --test ${file}` }
  const repeat = `node --test --test-name-pattern=${patternOf(outermost.name)} ${file}`
  return { ...result, action: 'fail', reason: inspect(error.cause ?? error), repeat }
}

export default async function* report(events) {
  const results = []
  const files = new Set()
  let outermost
  let stderr = ''
  for await (const { type, data } of events) {
    if (type === 'test:stdout' || type === 'test:stderr') yield data.message
    if (type === 'test:stderr') stderr += data.message
    if (type === 'test:diagnostic' && data.file) yield `  ${data.message}\n`
    if (type === 'test:start' && data.nesting === 0) outermost = data
    if (type !== 'test:pass' && type !== 'test:fail') continue
    const result = resultOf(data, outermost, stderr)
    stderr = ''
    files.add(result.file)
    if (isFiltered(data) || isWholeFile(data) && type === 'test:pass') continue
    yield `${result.action} ${result.file} ${result.name} (${Math.round(result.ms)} ms)\n`
    if (data.details.error?.failureType === 'subtestsFailed') continue
    if (result.action === 'fail') yield `${result.reason}\n`
    results.push(result)
  }
  for (const file of files) {
    if (results.some((result) => result.file === file)) continue
    results.push({ action: 'fail', file, name: '', ms: 0, reason: 'no test of this file has run', repeat: `node --test ${file}` })
    process.exitCode = 1
  }
  yield summarize(results)
}
